/* SPDX-License-Identifier: MIT */
/*
 * status_parts: formats durations, lock modes and tokens for --status, --list and the like.
 */
#ifndef RLOCK_STATUS_PARTS_H
#define RLOCK_STATUS_PARTS_H

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"
#include "protocol/lock_status.h"

#define DESCRIPTION_MAX (2 * TOKEN_FIELD_MAX + 100)

/* Write a duration as "3.2 s", "4.5 min", "2.1 h" or "2.0 d", or "no expiry" if ms is -1.  out
 * needs room for 32 bytes.  Returns out. */
const char *status_format_duration(int64_t ms, char *out);

/* Returns a text such as "free", "exclusive" or "4 slots".  Only "N slots" is written to out, so
 * the caller must use the return value. */
const char *status_describe_mode(const struct lock_status *s, char *out,
    size_t cap);

/* Append the members "token", "host", "user", "pid", "started_ms" and "note" to a JSON object. */
void status_put_token_fields_json(struct buf *out, const char *token);

#endif
