/* SPDX-License-Identifier: MIT */
/*
 * other_schedules: recognizes what people give to --every by mistake: the schedules of systemd,
 * Quartz, AWS and Jenkins, and a crontab expression without quotes.
 */
#ifndef RLOCK_OTHER_SCHEDULES_H
#define RLOCK_OTHER_SCHEDULES_H

#include <stdbool.h>

#include "util/fault.h"

/* Call this for a value that --every refuses.  If it is in the form of another scheduler, sets a
 * FAULT_USAGE whose cause completes "VALUE ...", and returns true. */
bool other_schedule_explain(const char *value, struct fault *why);

/* `words` are the arguments after the value of --every, ending in NULL.  Do they look like the
 * other four fields of a crontab expression?  The shell may have expanded each '*' to file
 * names. */
bool other_schedule_is_unquoted(char *const *words);

/* Sets a FAULT_USAGE that tells the user to quote the schedule.  Returns -1. */
int other_schedule_refuse_unquoted(struct fault *fault);

#endif
