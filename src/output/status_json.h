/* SPDX-License-Identifier: MIT */
/*
 * status_json: the JSON of --status, --list, --runs and --overdue.  Each function appends one
 * object, on one line, about the lock `key`.
 */
#ifndef RLOCK_STATUS_JSON_H
#define RLOCK_STATUS_JSON_H

#include "util/buf.h"
#include "protocol/lock_status.h"

/* For --status and --list. */
void status_json_put_lock(struct buf *out, const char *key, const struct lock_status *s);

/* One run of --runs, or one job of --overdue. */
void status_json_put_run(struct buf *out, const char *key, const struct job_run *run);
void status_json_put_overdue(struct buf *out, const char *key, const struct lock_status *s);

#endif
