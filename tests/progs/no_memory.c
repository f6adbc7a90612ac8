/* SPDX-License-Identifier: MIT */
/*
 * no_memory: a library to be preloaded.  It makes call number $FAILING_CALLOC of calloc(3) fail.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

void *
calloc(size_t count, size_t size)
{
	static int calls;
	const char *failing = getenv("FAILING_CALLOC");
	void *memory;

	if (failing != NULL && ++calls == atoi(failing)) {
		errno = ENOMEM;
		return NULL;
	}

	/* The compiler would turn malloc and memset into a call of this function. */
	memory = reallocarray(NULL, count, size);
	if (memory != NULL)
		explicit_bzero(memory, count * size);
	return memory;
}
