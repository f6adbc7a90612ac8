/* SPDX-License-Identifier: MIT */
/*
 * count_fnmatch: a library to be preloaded, which appends the pattern of each call of fnmatch(3) to
 * the file $FNMATCH_LOG.  A test can then count the comparisons instead of timing them.
 */
#include <dlfcn.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int
fnmatch(const char *pattern, const char *name, int flags)
{
	const char *path = getenv("FNMATCH_LOG");
	void *symbol = dlsym(RTLD_NEXT, "fnmatch");
	int (*real)(const char *, const char *, int);
	FILE *log;

	if (path != NULL && (log = fopen(path, "ae")) != NULL) {
		fprintf(log, "%s\n", pattern);
		fclose(log);
	}

	memcpy(&real, &symbol, sizeof(real));
	return real(pattern, name, flags);
}
