/* SPDX-License-Identifier: MIT */
#include "util/timed_write.h"

#include <errno.h>
#include <signal.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "util/signals.h"

#define FIRST_US 20000
/* The timer repeats, since its first signal may come before the write.  The interval is long,
 * because under a slow tracer, the timer could otherwise fire again before the handler has
 * returned, and the process would do nothing but handle signals. */
#define AGAIN_US 200000
/* Real-time signals are queued, so one from another process cannot merge with
 * the timer's.  SIGRTMAX itself is reserved by Valgrind. */
#define TIMER_SIGNAL (SIGRTMAX - 1)

/* Set if a signal has arrived that the timer did not send.  It is raised again after the write. */
static volatile sig_atomic_t foreign;

static void
on_signal(int number, siginfo_t *info, void *)
{
	int code_of_timer = number == SIGALRM ? SI_KERNEL : SI_TIMER;

	if (info->si_code != code_of_timer)
		foreign = 1;
}

/* Writes while the signal `number` can interrupt the write.  The timer is
 * *timer, or that of setitimer(2) if this is NULL. */
static ssize_t
write_with_timer(int fd, const void *data, size_t len, int number, const timer_t *timer)
{
	static const struct itimerspec every = { { 0, AGAIN_US * 1000 }, { 0, FIRST_US * 1000 } };
	static const struct itimerval every_us = { { 0, AGAIN_US }, { 0, FIRST_US } };
	struct sigaction act = { .sa_sigaction = on_signal, .sa_flags = SA_SIGINFO }, old_act;
	struct itimerval old_alarm;
	sigset_t set, old_mask, pending;

	/* These calls can't fail with these arguments. */
	sigpending(&pending);
	foreign = timer == NULL && sigismember(&pending, number) == 1;
	sigaction(number, &act, &old_act);
	signals_make_set_of_one(&set, number);
	signals_change_mask(SIG_UNBLOCK, &set, &old_mask);

	if (timer != NULL)
		timer_settime(*timer, 0, &every, NULL);
	else
		setitimer(ITIMER_REAL, &every_us, &old_alarm);

	ssize_t n = write(fd, data, len);
	int error = errno;

	/* Stop the timer before its signal is blocked again.  Otherwise a last
	 * signal could stay pending, and the rest of rlock would receive it. */
	if (timer != NULL)
		timer_delete(*timer);
	else
		setitimer(ITIMER_REAL, &old_alarm, NULL);
	signals_change_mask(SIG_SETMASK, &old_mask, NULL);
	sigaction(number, &old_act, NULL);

	if (foreign)
		kill(getpid(), number);
	errno = error;
	return n;
}

ssize_t
timed_write(int fd, const void *data, size_t len)
{
	struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = TIMER_SIGNAL };
	timer_t timer;
	ssize_t n;

	/* timer_create fails under "ulimit -i 0", and in qemu-user.  In that case, borrow the timer
	 * of alarm(2), and restore it afterward, because the caller of rlock may have set it. */
	if (timer_create(CLOCK_MONOTONIC, &event, &timer) == 0)
		n = write_with_timer(fd, data, len, TIMER_SIGNAL, &timer);
	else
		n = write_with_timer(fd, data, len, SIGALRM, NULL);

	if (n == -1 && (errno == EINTR || errno == EAGAIN))
		return 0;
	return n;
}
