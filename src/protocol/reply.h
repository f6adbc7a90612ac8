/* SPDX-License-Identifier: MIT */
/*
 * reply: read the values in a reply of a Redis server.  This header hides the library
 * hiredis, with which redis/resp.c implements the functions.
 *
 * All functions accept NULL, which is a reply without a value.  So the element of an array can
 * be read without checking first that there is one.
 */
#ifndef RLOCK_REPLY_H
#define RLOCK_REPLY_H

#include <stddef.h>
#include <stdint.h>

struct reply;

/* The text of an error, or NULL if the reply is not an error. */
const char *reply_error(const struct reply *reply);

bool reply_is_array(const struct reply *reply);

/* Returns the number of elements of an array, or 0 if the reply is not an array. */
size_t reply_count(const struct reply *reply);

/* Returns element i of an array, or NULL if the reply has no such element. */
const struct reply *reply_at(const struct reply *reply, size_t i);

/* The value with this name in an array {name, value, name, value, ...}, or NULL. */
const struct reply *reply_value_by_name(const struct reply *pairs, const char *name);

/* Returns the text of a string, and sets *len to its length.  If the reply is not a string, returns
 * NULL and sets *len to 0. */
const char *reply_text(const struct reply *reply, size_t *len);

/* Is the reply a string with exactly this text? */
bool reply_is_text(const struct reply *reply, const char *text);

/* Copy the string to `out`, which has `cap` bytes, and add a NUL.  A string that is too long is
 * cut.  If the reply is not a string, out is set to "". */
void reply_copy_text(const struct reply *reply, char *out, size_t cap);

/* Returns the value of an integer reply, or of a string that consists of a decimal integer.  For
 * any other reply, returns fallback. */
int64_t reply_int(const struct reply *reply, int64_t fallback);

#endif
