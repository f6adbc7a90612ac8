/* SPDX-License-Identifier: MIT */
/*
 * pool: a list for each size from 32 bytes to 32 KB, in steps of a quarter at most.
 */
#include "pool.h"

#include <stdlib.h>

#include "store.h"

#define CHUNK (1024 * 1024) /* taken from malloc(3) at a time */
#define LARGEST (32 * 1024)
#define LISTS 40

struct free_block {
	struct free_block *next;
};

static struct free_block *lists[LISTS];
static char *chunk;
static size_t left;

/* The list for a size, which becomes that of the list's blocks. */
static int
list_of(size_t *size)
{
	size_t units = (*size + 15) / 16;
	int shift = 0;

	if (units < 2)
		units = 2;
	/* Four sizes for each doubling. */
	if (units >= 8)
		shift = 61 - __builtin_clzll(units);
	units = (units + ((size_t)1 << shift) - 1) >> shift;
	*size = units << shift << 4;
	return 4 * shift + (int)units - 1;
}

void *
pool_get(size_t size)
{
	struct free_block *b;
	int list;

	if (size > LARGEST)
		return resize(NULL, size);
	list = list_of(&size);
	if ((b = lists[list]) != NULL) {
		lists[list] = b->next;
		__builtin_prefetch(b->next, 1);
		return b;
	}
	if (left < size) {
		chunk = resize(NULL, CHUNK);
		left = CHUNK;
	}
	left -= size;
	return chunk + left;
}

void
pool_put(void *memory, size_t size)
{
	struct free_block *b = memory;
	int list;

	if (size > LARGEST) {
		free(memory);
		return;
	}
	list = list_of(&size);
	b->next = lists[list];
	lists[list] = b;
}
