/* SPDX-License-Identifier: MIT */
/*
 * utc_host: a library to be preloaded, which hides /etc/localtime.  rlock then takes UTC for the
 * host's time zone.  Setting TZ is not enough, because rlock considers both zones for a schedule.
 */
#undef _FORTIFY_SOURCE /* it has inline functions with these names */
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

/* An empty path gives ENOENT. */
static const char *
hide(const char *path)
{
	return strcmp(path, "/etc/localtime") == 0 ? "" : path;
}

int
open(const char *path, int flags, ...)
{
	mode_t mode = 0;
	va_list ap;

	va_start(ap, flags);
	if ((flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE)
		mode = va_arg(ap, mode_t);
	va_end(ap);

	return openat(AT_FDCWD, hide(path), flags, mode);
}

ssize_t
readlink(const char *path, char *target, size_t cap)
{
	return readlinkat(AT_FDCWD, hide(path), target, cap);
}
