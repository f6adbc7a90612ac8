/* SPDX-License-Identifier: MIT */
/*
 * sample_host: a library to be preloaded, which gives a process the host name and the date of a
 * sample in the manual.  The name is in SAMPLE_HOST.  gettimeofday, which is a server's clock, adds
 * the seconds in the file SAMPLE_CLOCK.  libfaketime would clash with the server's allocator.
 */
#undef _FORTIFY_SOURCE /* it has inline functions with these names */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static long
read_offset(void)
{
	const char *path = getenv("SAMPLE_CLOCK");
	char text[32] = "";
	int fd = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
	ssize_t len;

	if (fd == -1)
		return 0;
	len = read(fd, text, sizeof(text) - 1);
	close(fd);
	return len > 0 ? strtol(text, NULL, 10) : 0;
}

int
gettimeofday(struct timeval *restrict now, void *restrict zone)
{
	struct timespec real;

	(void)zone;
	if (clock_gettime(CLOCK_REALTIME, &real) == -1)
		return -1;
	now->tv_sec = real.tv_sec + read_offset();
	now->tv_usec = real.tv_nsec / 1000;
	return 0;
}

int
gethostname(char *name, size_t cap)
{
	const char *host = getenv("SAMPLE_HOST");

	snprintf(name, cap, "%s", host != NULL ? host : "server");
	return 0;
}
