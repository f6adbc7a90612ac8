/* SPDX-License-Identifier: MIT */
/*
 * holder_text: turns the token of a holder or waiter into a text that people can read.
 */
#ifndef RLOCK_HOLDER_TEXT_H
#define RLOCK_HOLDER_TEXT_H

#include <stddef.h>

#define HOLDER_TEXT_MAX 400

/*
 * Writes "USER@HOST (pid PID, NOTE)" for the process that `token` identifies.  If only --min-hold
 * keeps the lock held, the result is "--min-hold, after a run by USER@HOST ...".  For a value that
 * rlock did not make, it is "another program (VALUE)", with the first 40 bytes of the value.  If
 * the token has no user, USER is "somebody"; other missing fields are left out.  Returns out.
 */
const char *holder_text_describe(const char *token, char *out, size_t cap);
#define HOLDER_TEXT(token) holder_text_describe(token, (char[HOLDER_TEXT_MAX]) {}, HOLDER_TEXT_MAX)

/* Like holder_text_describe, but appends ", asked at TIME" if the token says when its process
 * began to wait.  TIME is in the local time zone. */
void holder_text_describe_with_time(const char *token, size_t len, char *out,
    size_t cap);

#endif
