/* SPDX-License-Identifier: MIT */
/*
 * list_text: the table of --list, and helpers that rlock's other tables use, too.
 */
#ifndef RLOCK_LIST_TEXT_H
#define RLOCK_LIST_TEXT_H

#include <stdbool.h>

#include "util/buf.h"
#include "protocol/lock_status.h"

/* Append the header of the table of --list, or the line of one lock.  `width` is the number of
 * columns that the longest key takes.  A lock's line is cut to `columns`, the width of the
 * terminal, unless that is 0.  If shows_last_runs is set, the last heading is "HOLDER OR LAST RUN",
 * not "HOLDER". */
void list_text_put_header(struct buf *out, size_t width, bool shows_last_runs);
void list_text_put_lock(struct buf *out, const char *key, size_t width,
    size_t columns, const struct lock_status *s);

/* Returns the width for "%-*s" that pads this key to `longest` columns.  printf(3) counts bytes, so
 * the result is larger if the key has multibyte characters.  Keys are padded to at most 30 columns;
 * a longer key moves the rest of its line to the right. */
int list_text_key_field_width(const char *key, size_t longest);

/* Append `line` and a newline.  The line is cut to `columns`, the width of the terminal, unless
 * that is 0. */
void list_text_put_line(struct buf *out, const char *line, size_t columns);

#endif
