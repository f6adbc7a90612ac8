/* SPDX-License-Identifier: MIT */
/*
 * timers: a library to be preloaded, which records when rlock has waited for a timer.
 *
 * For each poll(2) that rlock's timerfd ends, it appends "PID FROM TO" to the file TIMERS, in
 * milliseconds since 1970.  TO is when the timer was due, so it excludes the wait for a processor.
 * A poll that ends with an answer or a signal is left out, however long that took.
 */
#undef _FORTIFY_SOURCE /* it has an inline function named poll */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static int timer_fd = -1;
static long long due_ms; /* by CLOCK_BOOTTIME */

static long long
to_ms(struct timespec time)
{
	return time.tv_sec * 1000LL + time.tv_nsec / 1000000;
}

static long long
now_ms(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return to_ms(now);
}

static void
record(long long from, long long to)
{
	const char *name = getenv("TIMERS");
	int fd;

	if (name == NULL ||
	    (fd = open(name, O_WRONLY | O_APPEND | O_CLOEXEC)) == -1)
		return;
	dprintf(fd, "%d %lld %lld\n", (int)getpid(), from, to);
	close(fd);
}

/* An empty wait shows the test that the library is at work. */
int
timerfd_create(int clock, int flags)
{
	record(0, 0);
	return timer_fd = (int)syscall(SYS_timerfd_create, clock, flags);
}

int
timerfd_settime(int fd, int flags, const struct itimerspec *when,
    struct itimerspec *old)
{
	due_ms = to_ms(when->it_value);
	return (int)syscall(SYS_timerfd_settime, fd, flags, when, old);
}

/* This is poll.  It has another name in C, where <poll.h> says that poll does not read fds. */
int recording_poll(struct pollfd *fds, nfds_t count, int ms) __asm__("poll");

int
recording_poll(struct pollfd *fds, nfds_t count, int ms)
{
	struct timespec limit = { ms / 1000, ms % 1000 * 1000000L };
	long long from = now_ms(CLOCK_REALTIME);
	long long left = due_ms - now_ms(CLOCK_BOOTTIME);
	int ready = ppoll(fds, count, ms < 0 ? NULL : &limit, NULL);
	nfds_t i;

	for (i = 0; ready > 0 && i < count; i++)
		if (fds[i].fd == timer_fd && fds[i].revents != 0)
			record(from, from + left);
	return ready;
}
