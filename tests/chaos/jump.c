/* SPDX-License-Identifier: MIT */
/*
 * jump: to be preloaded; the wall clock is off by as many microseconds as the
 * file JUMP_FILE says (8 bytes, shared), or, without one, jumps at each look, up
 * to a day to either side.  The other clocks go on as they do.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define DAY 86400

static const volatile int64_t *shared;

__attribute__((constructor)) static void
start(void)
{
	const char *name = getenv("JUMP_FILE");
	int fd = name == NULL ? -1 : open(name, O_RDONLY | O_CLOEXEC);

	if (fd == -1)
		return;
	shared = mmap(NULL, sizeof(*shared), PROT_READ, MAP_SHARED, fd, 0);
	if (shared == MAP_FAILED)
		abort();
	close(fd);
}

/* In microseconds. */
static int64_t
jump(void)
{
	static uint32_t state = 1;

	if (shared != NULL)
		return *shared;
	state = state * 1664525 + 1013904223;
	return ((int64_t)(state >> 8) % (2 * DAY) - DAY) * 1000000;
}

/* The declarations of these are libc's, whatever they call the parameters. */
int
clock_gettime(clockid_t id, struct timespec *now)
{
	static int (*next)(clockid_t, struct timespec *);
	int64_t us;
	int status;

	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "clock_gettime");
	status = next(id, now);
	if (status == 0 && id == CLOCK_REALTIME) {
		us = (int64_t)now->tv_sec * 1000000 + now->tv_nsec / 1000 + jump();
		now->tv_sec = us / 1000000;
		now->tv_nsec = us % 1000000 * 1000;
	}
	return status;
}

time_t
time(time_t *out)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (out != NULL)
		*out = now.tv_sec;
	return now.tv_sec;
}

int
gettimeofday(struct timeval *out, void *zone)
{
	struct timespec now;

	(void)zone;
	clock_gettime(CLOCK_REALTIME, &now);
	out->tv_sec = now.tv_sec;
	out->tv_usec = now.tv_nsec / 1000;
	return 0;
}
