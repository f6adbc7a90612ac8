/* SPDX-License-Identifier: MIT */
/*
 * status_parts: functions that only status_text.c and job_text.c use.
 */
#ifndef RLOCK_STATUS_PARTS_H
#define RLOCK_STATUS_PARTS_H

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

/* Write a time as "3.2 s", "4.5 min", "2.1 h" or "1.0 d" to out[32]; for -1, "no expiry".
 * Returns out. */
const char *status_format_duration(int64_t ms, char *out);

/* Returns the width of the column KEY in a table whose longest key has this many bytes.  The
 * column has at most 30, so that a longer key moves the rest of its line to the right. */
int status_key_column_width(size_t longest);

/* Append a line of a table.  It is cut to `columns`, the width of the terminal, unless that
 * is 0. */
int status_put_line(struct buf *out, const char *line, size_t columns);

/* Append the members "token", "host", "user", "pid", "started_ms" and "note" to a JSON object. */
int status_json_token_fields(struct buf *out, const char *token);

#endif
