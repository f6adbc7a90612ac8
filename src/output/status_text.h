/* SPDX-License-Identifier: MIT */
/*
 * status_text: describe a lock as --status prints it, for people and as JSON.  --list --json
 * uses the same JSON.
 */
#ifndef RLOCK_STATUS_TEXT_H
#define RLOCK_STATUS_TEXT_H

#include "util/buf.h"
#include "protocol/lock_status.h"

/* All functions return 0, or -1 if there is no memory. */

/* Writes the lines of --status about the lock `key`. */
int status_text_put_lock(struct buf *out, const char *key,
    const struct lock_status *s);

/* Writes all that is known of the lock as one line of JSON. */
int status_text_put_json(struct buf *out, const char *key,
    const struct lock_status *s);

#endif
