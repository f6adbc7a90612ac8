/* SPDX-License-Identifier: MIT */
/*
 * status_text: describe a lock as --status prints it, for people and as JSON.  --list --json
 * uses the same JSON.
 */
#ifndef RLOCK_STATUS_TEXT_H
#define RLOCK_STATUS_TEXT_H

#include "util/buf.h"
#include "protocol/lock_status.h"

/* Appends the lines that --status prints for the lock `key` to out. */
void status_text_put_lock(struct buf *out, const char *key,
    const struct lock_status *s);

/* Appends the status of the lock `key` to out, as a JSON object on one line. */
void status_text_put_json(struct buf *out, const char *key,
    const struct lock_status *s);

#endif
