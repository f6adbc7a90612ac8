/* SPDX-License-Identifier: MIT */
/*
 * list_text: the table of --list, and what all tables need.
 */
#ifndef RLOCK_LIST_TEXT_H
#define RLOCK_LIST_TEXT_H

#include <stdbool.h>

#include "util/buf.h"
#include "protocol/lock_status.h"

/* Write the first line of the table of --list, and the line of one lock.  `width`
 * is the number of columns that the longest key takes.  Lines are cut to `columns`,
 * the width of the terminal, unless it is 0.  title_names_runs tells whether the table may
 * also show the last run of free locks. */
int list_text_put_header(struct buf *out, size_t width, bool title_names_runs);
int list_text_put_lock(struct buf *out, const char *key, size_t width,
    size_t columns, const struct lock_status *s);

/* Returns the width with which printf(3) has to print this key in a table whose longest key takes
 * `longest` columns.  printf counts bytes, and not columns.  The keys get at most 30 columns; a
 * longer one moves the rest of its line to the right. */
int list_text_key_width(const char *key, size_t longest);

/* Append a line of a table.  It is cut to `columns`, the width of the terminal, unless that
 * is 0. */
int list_text_put_line(struct buf *out, const char *line, size_t columns);

#endif
