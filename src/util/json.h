/* SPDX-License-Identifier: MIT */
/*
 * json: append JSON to a buffer, in one line, with a space after ',' and ':'.
 * Commas are added automatically: the last byte in the buffer shows whether one
 * is needed.
 */
#ifndef RLOCK_JSON_H
#define RLOCK_JSON_H

#include <stdbool.h>
#include <stdint.h>

#include "util/buf.h"

/*
 * All functions return 0, or -1 if there is no memory.  `name` is the name of
 * the member; it is NULL for an element of a list, and for the whole document.
 */
int json_open_object(struct buf *out, const char *name);		/* { */
int json_close_object(struct buf *out);				/* } */
int json_open_list(struct buf *out, const char *name);	/* [ */
int json_close_list(struct buf *out);			/* ] */

/* A string, or null if text is empty.  Each byte that is not UTF-8 is written
 * as U+FFFD and the two hex digits of the byte. */
int json_put_text_or_null(struct buf *out, const char *name, const char *text);

/* A number, or null if it is negative. */
int json_put_number_or_null(struct buf *out, const char *name, int64_t value);

int json_put_bool(struct buf *out, const char *name, bool value);

#endif
