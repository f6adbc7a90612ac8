/* SPDX-License-Identifier: MIT */
/*
 * frozen_clock: a library to be preloaded, so that no timer can cover for a missing notification.
 * CLOCK_BOOTTIME stays at FROZEN_AT, in seconds, which has to be in the past.  A timer that is due at
 * once still fires, because rlock uses those to continue from its loop.
 */
#undef _FORTIFY_SOURCE /* it has an inline function named poll */
#include <poll.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

/* A process that outlives its test would wait forever, so it exits after this long without events. */
#define IDLE_MAX_SECONDS 60

static time_t frozen_at;
static bool is_rlock;

__attribute__((constructor)) static void
read_time(void)
{
	const char *text = getenv("FROZEN_AT");

	if (text != NULL)
		frozen_at = strtol(text, NULL, 10);
}

int
clock_gettime(clockid_t id, struct timespec *now)
{
	if (id != CLOCK_BOOTTIME)
		return (int)syscall(SYS_clock_gettime, id, now);

	*now = (struct timespec) { .tv_sec = frozen_at };
	return 0;
}

/* The test's other programs load this library, too, and need their timeouts. */
int
timerfd_create(int clock, int flags)
{
	is_rlock = clock == CLOCK_BOOTTIME;
	return (int)syscall(SYS_timerfd_create, clock, flags);
}

int
timerfd_settime(int fd, int flags, const struct itimerspec *when, struct itimerspec *old)
{
	static const struct itimerspec never;
	const struct timespec at = when->it_value;
	bool is_due = at.tv_sec < frozen_at || (at.tv_sec == frozen_at && at.tv_nsec == 0);

	return (int)syscall(SYS_timerfd_settime, fd, flags, is_rlock && !is_due ? &never : when,
	    old);
}

/* This is poll.  It has another name in C, where <poll.h> says that poll does not read fds. */
int frozen_poll(struct pollfd *fds, nfds_t count, int ms) __asm__("poll");

int
frozen_poll(struct pollfd *fds, nfds_t count, int ms)
{
	const struct timespec limit = { ms / 1000, ms % 1000 * 1000000L };
	const struct timespec idle_max = { .tv_sec = IDLE_MAX_SECONDS };
	int ready;

	if (!is_rlock || ms == 0)
		return ppoll(fds, count, ms < 0 ? NULL : &limit, NULL);

	if ((ready = ppoll(fds, count, &idle_max, NULL)) == 0)
		_exit(EXIT_FAILURE);
	return ready;
}
