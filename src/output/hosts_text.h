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

/* Writes "3" or "3, differ", and returns `out`. */
const char *hosts_text_count(const struct job *job, char out[HOSTS_TEXT_MAX]);

/* Appends the lines of --status, if there are any. */
void hosts_text_put(struct buf *out, const struct lock_status *s);

#endif
