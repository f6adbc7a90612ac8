/* SPDX-License-Identifier: MIT */
#include "util/array.h"

#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

static size_t
room_for(size_t count)
{
	size_t room = 1;

	while (room < count)
		room *= 2;
	return room;
}

void *
array_new(size_t count, size_t size)
{
	return calloc(room_for(count), size);
}

void *
array_append(void *address_of_items, size_t *count, size_t size)
{
	char *items;

	/* The caller's pointer has another type, so access through a char ** would be undefined. */
	memcpy(&items, address_of_items, sizeof(items));
	if (*count == 0 || *count == room_for(*count)) {
		size_t bytes;

		if (ckd_mul(&bytes, room_for(*count + 1), size))
			return NULL;
		char *larger = realloc(items, bytes);
		if (larger == NULL)
			return NULL;

		items = larger;
		memcpy(address_of_items, &items, sizeof(items));
	}
	return memset(items + size * (*count)++, 0, size);
}
