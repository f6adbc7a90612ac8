/* SPDX-License-Identifier: MIT */
/*
 * status_text: what --status prints, and the parts of it that the tables and the JSON share.
 */
#ifndef RLOCK_STATUS_TEXT_H
#define RLOCK_STATUS_TEXT_H

#include "util/buf.h"
#include "protocol/lock_status.h"
#include "output/screen.h"

/* Appends the lines that --status prints for the lock `key` to out. */
void status_text_put_lock(struct buf *out, struct screen screen, const char *key,
    const struct lock_status *s);

/* Returns "held", "free", "foreign" or "cooling".  "foreign" means that another program has written
 * the key.  "cooling" means that the lock was released, but --min-hold keeps it taken. */
const char *status_text_state_word(const struct lock_status *s);

/* Returns what a waiter asks for: "exclusive", "shared" or "slot". */
const char *status_text_waiter_word(struct lock_kind kind);

/* Returns the ID of a holder, or "".  --id needs a server, so a local lock, whose status has no
 * server time, shows no IDs. */
const char *status_text_get_id(const struct lock_status *s, const char *token,
    char out[TOKEN_ID_LEN + 1]);

/* Returns how the lock is held, such as "shared" or "4 slots".  The result is `out` or a static
 * string.  "foreign" means that another program wrote the key, as its own lock or as other data. */
const char *status_text_describe_mode(const struct lock_status *s, char *out, size_t cap);

/* Returns the time since the last success, or since the first run if the job
 * has never succeeded.  Returns -1 if the server remembers no run with
 * --every. */
int64_t status_text_ms_since_success(const struct lock_status *s);

/* How long ago the process with this token asked for the lock, which includes its wait.  Returns -1
 * if the token has no time, or if there is no server. */
int64_t status_text_ms_since_asked(const struct lock_status *s, const char *token);

/* Does the pid in the token name a process that the user can signal? */
bool status_text_has_pid(enum presence presence);

/* Is this the placeholder of --min-hold in a local lock?  Its run has exited, so another process
 * may have the pid by now.  That matters because users stop a local job by its pid. */
bool status_text_has_stale_pid(const struct lock_status *s, const char *token);

#endif
