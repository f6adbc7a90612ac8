/* SPDX-License-Identifier: MIT */
/*
 * kind: how many processes can hold a lock at once.  On a server and in a lock
 * file, a kind is written as "x0" (exclusive), "s0" (shared) or "jN" (N slots).
 */
#ifndef RLOCK_KIND_H
#define RLOCK_KIND_H

enum lock_mode : int { MODE_EXCLUSIVE, MODE_SHARED, MODE_SLOTS };

struct lock_kind {
	enum lock_mode	 mode;
	int		 slots;		/* 0, except for MODE_SLOTS */
};

#define KIND_TEXT_MAX 16

bool kind_equals(struct lock_kind a, struct lock_kind b);

/* Returns out. */
const char *kind_format(struct lock_kind kind, char out[KIND_TEXT_MAX]);

/* A text that is not a kind counts as exclusive, since that is the strictest kind. */
struct lock_kind kind_parse(const char *text);

#endif
