/* SPDX-License-Identifier: MIT */
/*
 * array: growing from nothing, from any size, and after the count was lowered.
 */
#include <stdint.h>
#include <stdlib.h>

#include "check.h"
#include "util/array.h"

struct pair {
	int a, b;
};

/* Fills the array up to `wanted` elements, and checks all of them. */
static void
fill(struct pair **pairs, size_t *count, size_t wanted)
{
	while (*count < wanted) {
		struct pair *p = ARRAY_APPEND(*pairs, *count);

		CHECK(p == *pairs + *count - 1);
		CHECK(p->a == 0 && p->b == 0);
		*p = (struct pair) { (int)*count, -1 };
	}
	for (size_t i = 0; i < wanted; i++)
		CHECK_EQ((*pairs)[i].a, (int)i + 1);
}

static void
appending_keeps_the_elements(void)
{
	struct pair *pairs = NULL;
	size_t count = 0;

	fill(&pairs, &count, 1000);
	count = 5;
	fill(&pairs, &count, 100);
	count = 0;
	fill(&pairs, &count, 100);
	free(pairs);
}

static void
new_array_of_any_size_can_grow(void)
{
	for (size_t start = 0; start < 20; start++) {
		struct pair *pairs = array_new(start, sizeof(*pairs));
		size_t count = start;

		for (size_t i = 0; i < start; i++)
			pairs[i].a += (int)i + 1;
		fill(&pairs, &count, 40);
		free(pairs);
	}
}

static void
too_large_an_array_changes_nothing(void)
{
	struct pair *pairs = array_new(1, sizeof(*pairs)), *before = pairs;
	size_t count = SIZE_MAX / sizeof(*pairs) + 1;

	CHECK(ARRAY_APPEND(pairs, count) == NULL);
	CHECK(pairs == before);
	CHECK(count == SIZE_MAX / sizeof(*pairs) + 1);
	free(pairs);
}

int
main(void)
{
	CHECK_RUN(appending_keeps_the_elements);
	CHECK_RUN(new_array_of_any_size_can_grow);
	CHECK_RUN(too_large_an_array_changes_nothing);
	return check_done();
}
