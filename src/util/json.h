/* SPDX-License-Identifier: MIT */
/*
 * json: append JSON to a buffer, in one line, with a space after ',' and ':'.
 * Commas are added automatically: the last byte in the buffer shows whether one
 * is needed.
 */
#ifndef RLOCK_JSON_H
#define RLOCK_JSON_H

#include <stdint.h>

#include "util/buf.h"

/* `name` is the name of the member; it is NULL for an element of a list, and for the whole
 * document. */
void json_open_object(struct buf *out, const char *name);
void json_close_object(struct buf *out);
void json_open_list(struct buf *out, const char *name);
void json_close_list(struct buf *out);

/* Closes the outermost object, and appends a line feed. */
void json_close_document(struct buf *out);

/* A string, or null if text is empty.  Each byte that is not UTF-8 is written
 * as U+FFFD and the two hex digits of the byte. */
void json_put_text_or_null(struct buf *out, const char *name, const char *text);

/* A number, or null if it is negative. */
void json_put_number_or_null(struct buf *out, const char *name, int64_t value);

void json_put_bool(struct buf *out, const char *name, bool value);

#endif
