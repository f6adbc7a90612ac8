/* SPDX-License-Identifier: MIT */
/*
 * timers: a library to be preloaded, which records when rlock has waited for a timer.
 *
 * For each sleep, and each poll(2) that rlock's timerfd or a timeout ends, it appends "PID FROM TO"
 * to the file TIMERS, in milliseconds since 1970.  TO is when the timer was due, so it excludes the
 * wait for a processor.  A wait that ends with an answer or a signal is left out, however long that
 * took.
 */
#undef _FORTIFY_SOURCE /* it has an inline function named poll */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static bool is_rlock;
static int timer_fd = -1;
static long long due_ms; /* by CLOCK_BOOTTIME */

/* The command loads this library, too, and its sleeps do not count. */
__attribute__((constructor)) static void
note_program(void)
{
	is_rlock = strcmp(program_invocation_short_name, "rlock") == 0;
}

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

	if (name == NULL || (fd = open(name, O_WRONLY | O_APPEND | O_CLOEXEC)) == -1)
		return;
	dprintf(fd, "%d %lld %lld\n", (int)getpid(), from, to);
	close(fd);
}

/* An empty wait shows the test that the library is at work. */
int
timerfd_create(int clock, int flags)
{
	is_rlock = true;
	record(0, 0);
	return timer_fd = (int)syscall(SYS_timerfd_create, clock, flags);
}

int
timerfd_settime(int fd, int flags, const struct itimerspec *when, struct itimerspec *old)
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
	if (is_rlock && ready == 0 && ms > 0)
		record(from, from + ms);
	return ready;
}

int
nanosleep(const struct timespec *length, struct timespec *left)
{
	/* Sleeps of less than a millisecond add up. */
	static _Thread_local long long slept_ns;
	long long from = now_ms(CLOCK_REALTIME);
	int status = (int)syscall(SYS_nanosleep, length, left);

	if (!is_rlock || status == -1)
		return status;

	slept_ns += length->tv_sec * 1000000000LL + length->tv_nsec;
	if (slept_ns >= 1000000)
		record(from, from + slept_ns / 1000000);
	slept_ns %= 1000000;
	return 0;
}

/* The C library's own sleep and usleep would not call the function above. */
unsigned
sleep(unsigned seconds)
{
	struct timespec left = { .tv_sec = seconds };

	return nanosleep(&left, &left) == 0 ? 0 : (unsigned)left.tv_sec;
}

int
usleep(useconds_t us)
{
	const struct timespec length = { us / 1000000, us % 1000000 * 1000L };

	return nanosleep(&length, NULL);
}
