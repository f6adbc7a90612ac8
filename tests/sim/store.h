/* SPDX-License-Identifier: MIT */
/*
 * store: the keys of the simulated Redis: strings and sorted sets, each with or
 * without an expiry.  There are few of them, so they are kept in a list.
 */
#ifndef SIM_STORE_H
#define SIM_STORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Bytes with a length.  In a command's words a NUL follows them. */
struct text {
	char	*data;
	size_t	 len;
};

struct member {
	double		 score;
	struct text	 name;
};

struct object {
	struct text	 key;
	int64_t		 expires_at;	/* ms of the server's clock; 0: never */
	bool		 is_set;	/* a sorted set; else a string */
	struct text	 value;
	struct member	*members;	/* in order: by score, then by name */
	int		 count, room;
};

struct store {
	int64_t		 now_ms;	/* the server's clock: set it first */
	struct object	**objects;
	int		 count, room;
};

/* realloc(3), which ends the program when there is no memory left. */
void *resize(void *memory, size_t size);
/* The same for calloc(3). */
void *allocate_zeroed(size_t size);

bool text_is(const struct text *, const char *data, size_t len);
struct text text_copy(const char *data, size_t len);

/* The object at that key; NULL when there is none, or when it has expired. */
struct object *store_find(struct store *, const char *key, size_t len);

/* Make an object at a key that has none. */
struct object *store_add(struct store *, const char *key, size_t len,
    bool is_set);
void store_delete(struct store *, struct object *);
void store_clear(struct store *);

/* Make *to, which keeps its clock, a copy of *from. */
void store_copy(struct store *to, const struct store *from);

/* The position of a member, or -1. */
int set_find(const struct object *, const char *name, size_t len);
void set_add(struct object *, double score, const char *name, size_t len);
void set_remove(struct object *, int first, int count);

#endif
