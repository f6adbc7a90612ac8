/* SPDX-License-Identifier: MIT */
/*
 * array: arrays on the heap that grow at their end.  The caller keeps a pointer and a count, which
 * begin as NULL and 0.  It may lower the count, and frees the array with free(3).
 *
 * An array has room for its count, rounded up to a power of two, so its capacity is not stored.
 * Therefore, only these functions may allocate an array that will grow.
 */
#ifndef RLOCK_ARRAY_H
#define RLOCK_ARRAY_H

#include <stddef.h>

/* Returns an array of `count` zero-filled elements, or NULL if there is no memory. */
void *array_new(size_t count, size_t size);

/* Adds an element that is filled with zeros, increases `count`, and returns the element's address.
 * The array may move.  Without memory, returns NULL and changes nothing. */
#define ARRAY_APPEND(items, count) ((typeof(items))array_append(&(items), &(count), sizeof(*(items))))
void *array_append(void *address_of_items, size_t *count, size_t size);

#endif
