/* SPDX-License-Identifier: MIT */
/*
 * holder_text: describes a holder or waiter for people.
 */
#ifndef RLOCK_HOLDER_TEXT_H
#define RLOCK_HOLDER_TEXT_H

#include <stddef.h>

/*
 * Writes "USER@HOST (pid PID, NOTE)".  `text` is a token, as util/holder_token.h describes it.  For
 * the placeholder of --min-hold, the result is "--min-hold, after a run by USER@HOST ...", and for a
 * value that rlock did not make, "another program (VALUE)", cut to 40 bytes.  Any field may be
 * missing.
 */
void holder_text(const char *text, size_t len, char *out, size_t cap);

/* Like holder_text, followed by ", started TIME" in local time. */
void holder_text_with_start(const char *text, size_t len, char *out, size_t cap);

#endif
