/* SPDX-License-Identifier: MIT */
/*
 * server_info: read fields from the answer to INFO, which consists of lines
 * "NAME:VALUE". Source: the documentation of INFO; Valkey uses the same names.
 */
#ifndef RLOCK_SERVER_INFO_H
#define RLOCK_SERVER_INFO_H

#include <stddef.h>
#include <stdint.h>

/* Writes the value of the field `name` to out.  Returns false if text, the answer to
 * INFO, does not contain it or is NULL. */
bool server_info_text(const char *text, const char *name,
    char *out, size_t cap);

/* Returns the value of the field `name`, or fallback if it is missing or is not a number >= 0. */
int64_t server_info_number(const char *text, const char *name,
    int64_t fallback);

/* Some values consist of parts, as in "state=online,lag=1".  Writes the value of the part
 * `name` to out.  Returns false if there is none. */
bool server_info_subfield(const char *value, const char *name,
    char *out, size_t cap);

/* Does the server say that it is a Sentinel? */
bool server_info_is_sentinel(const char *text);

/* Does the server say that it is, or imitates, a Redis before this version? */
bool server_info_is_before(const char *text, int major, int minor);

#endif
