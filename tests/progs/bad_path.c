/* SPDX-License-Identifier: MIT */
/*
 * bad_path: a library to be preloaded.  Once the symbolic link $BAD_PATH exists, access(2) does not
 * find the path in that link, and opendir(3) of that path takes a minute.  Each such call first
 * creates the directory $BAD_PATH.used.
 *
 * strace could do the same, but it stops the process at every other call, too.  On a busy machine,
 * each stop costs a wait for a processor.
 */
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool
uses_bad_path(const char *path)
{
	const char *link = getenv("BAD_PATH");
	char text[PATH_MAX] = "";

	if (link == NULL || readlink(link, text, sizeof(text) - 1) == -1 || strcmp(text, path) != 0)
		return false;

	snprintf(text, sizeof(text), "%s.used", link);
	(void)mkdir(text, 0777);
	return true;
}

int
access(const char *path, int mode)
{
	if (!uses_bad_path(path))
		return faccessat(AT_FDCWD, path, mode, 0);

	errno = ENOENT;
	return -1;
}

DIR *
opendir(const char *path)
{
	void *symbol = dlsym(RTLD_NEXT, "opendir");
	DIR *(*real)(const char *);

	if (uses_bad_path(path))
		sleep(60);

	memcpy(&real, &symbol, sizeof(real));
	return real(path);
}
