/* SPDX-License-Identifier: MIT */
/*
 * last_resort: pauses the whole shell job, so that the front can kill the command in time.
 *
 * At a terminal, the command shares the job's process group, so rlock has to kill its processes one
 * by one.  If they keep the CPUs busy, that can take seconds, and the lease would expire first.  A
 * signal to the group takes one call.  It also hits rlock's caller, though: a shell reports the job as
 * stopped, and sudo(8) or script(1) never recovers.
 */
#ifndef RLOCK_LAST_RESORT_H
#define RLOCK_LAST_RESORT_H

#include <stdbool.h>

#include "process/front.h"

/* Call this in the front, when its loop has ended. */
bool last_resort_is_needed(const struct front *f);

void last_resort_pause_job(const struct front *f);
void last_resort_resume_job(void);

#endif
