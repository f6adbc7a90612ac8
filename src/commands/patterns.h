/* SPDX-License-Identifier: MIT */
/*
 * patterns: the operands of --list, --overdue, --pause and --resume, and which locks they select.
 *
 * A pattern selects the locks that it matches as a shell pattern.  It also selects the lock with
 * exactly this name, although a name such as purge[7] does not match itself.  A monitor may pass
 * thousands of names, so only the patterns with a wildcard are tried one by one.
 */
#ifndef RLOCK_PATTERNS_H
#define RLOCK_PATTERNS_H

#include <stddef.h>

#include "util/buf.h"

struct pattern;

struct patterns {
	struct pattern	*sorted;	/* all patterns, without duplicates */
	size_t		 count;
	/* The indexes in `sorted` of the patterns that have a wildcard. */
	size_t		*wildcards;
	size_t		 wildcard_count;
};

/* The texts have to outlive `p`.  Returns 0, or -1 if there is no memory.  Call patterns_destroy in
 * both cases. */
int patterns_init(struct patterns *p, const char *const *texts, size_t count);
void patterns_destroy(struct patterns *p);

/* Are there patterns, and does each of them match only itself? */
bool patterns_are_names(const struct patterns *p);

/* Does a pattern select this lock?  Without any pattern, all locks are selected. */
bool patterns_select(const struct patterns *p, const char *key);

/* Mark each pattern that selects this lock. */
void patterns_mark(struct patterns *p, const char *key);

/* Has patterns_mark marked the pattern with this text? */
bool patterns_is_marked(const struct patterns *p, const char *text);

/* Appends the text to a pattern for Redis, escaped so that it matches only itself. */
void patterns_put_literal(struct buf *out, const char *text);

#endif
