/* SPDX-License-Identifier: MIT */
/*
 * clock_ahead: a library to be preloaded, so that a test need not wait for a long timer.  It puts
 * CLOCK_BOOTTIME ahead by as many seconds as the file CLOCK_AHEAD has bytes.  A timer that is
 * already set when the file grows fires at its old time.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

static time_t
seconds_ahead(void)
{
	const char *name = getenv("CLOCK_AHEAD");
	struct stat file;

	return name != NULL && stat(name, &file) == 0 ? file.st_size : 0;
}

int
clock_gettime(clockid_t id, struct timespec *now)
{
	int result = (int)syscall(SYS_clock_gettime, id, now);

	if (result == 0 && id == CLOCK_BOOTTIME)
		now->tv_sec += seconds_ahead();
	return result;
}

/* rlock has one timerfd, which it sets to absolute times of CLOCK_BOOTTIME. */
int
timerfd_settime(int fd, int flags, const struct itimerspec *when, struct itimerspec *old)
{
	struct itimerspec real = *when;
	time_t ahead = seconds_ahead();

	if ((flags & TFD_TIMER_ABSTIME) && real.it_value.tv_sec > ahead)
		real.it_value.tv_sec -= ahead;
	return (int)syscall(SYS_timerfd_settime, fd, flags, &real, old);
}
