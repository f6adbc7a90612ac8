/* SPDX-License-Identifier: MIT */
/*
 * span: a part of a longer string.  It is not a copy, and does not end in a NUL.
 */
#ifndef RLOCK_SPAN_H
#define RLOCK_SPAN_H

#include <stddef.h>

struct span {
	const char	*at;
	size_t		 len;
};

struct span span_from_text(const char *text);

/* Returns the part before the first byte that occurs in set.  *rest is what
 * follows, beginning with that byte.  If there is no such byte, returns the whole
 * span, and *rest is empty. */
struct span span_until(struct span span, const char *set, struct span *rest);

/* Returns the span without its first n bytes, or an empty one if it has fewer. */
struct span span_skip(struct span span, size_t n);

/* Return the address of the first or the last c, or NULL. */
const char *span_find(struct span span, char c);
const char *span_find_last(struct span span, char c);

bool span_equals(struct span span, const char *text);
bool span_begins_with(struct span span, const char *text);
bool span_ends_with(struct span span, const char *text);
bool span_contains(struct span span, const char *text);
bool span_is_one_of(struct span word, const char *words);	/* space-separated; ignores case */

/* How many bytes at the beginning of the span occur in set. */
size_t span_count(struct span span, const char *set);

#define SPAN_LETTERS	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define SPAN_DIGITS	"0123456789"

#endif
