/* SPDX-License-Identifier: MIT */
/*
 * no_wchan: a library to be preloaded.  It opens the file $WCHAN instead of any /proc/PID/wchan, to
 * imitate a kernel that lacks these files, or shows something else in them.
 */
#undef _FILE_OFFSET_BITS
#undef _FORTIFY_SOURCE
#include <fcntl.h>
#include <fnmatch.h>
#include <stdarg.h>
#include <stdlib.h>

int
open(const char *path, int flags, ...)
{
	const char *instead = getenv("WCHAN");
	mode_t mode = 0;
	va_list rest;

	va_start(rest, flags);
	if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE)
		mode = va_arg(rest, mode_t);
	va_end(rest);

	if (instead != NULL && fnmatch("/proc/*/wchan", path, 0) == 0)
		path = instead;
	return openat(AT_FDCWD, path, flags, mode);
}

#ifdef __GLIBC__
int open64(const char *path, int flags, ...) __attribute__((alias("open")));
#endif
