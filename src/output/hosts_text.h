/* SPDX-License-Identifier: MIT */
/*
 * hosts_text: says which hosts start a job, and when --forget was used on it, for --status and
 * --list.
 */
#ifndef RLOCK_HOSTS_TEXT_H
#define RLOCK_HOSTS_TEXT_H

#include "util/buf.h"
#include "protocol/lock_status.h"

#define HOSTS_TEXT_MAX 32

/* Writes the number of hosts that currently start the job, as "3", or as "3, differ" if their
 * commands or schedules differ.  Returns `out`. */
const char *hosts_text_count(const struct job *job, char out[HOSTS_TEXT_MAX]);

/* Appends the lines "forgot" and "hosts" of --status, if the job has them. */
void hosts_text_put(struct buf *out, const struct lock_status *s);

#endif
