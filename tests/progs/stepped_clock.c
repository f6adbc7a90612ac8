/* SPDX-License-Identifier: MIT */
/*
 * stepped_clock: a library to be preloaded, so that a test decides when rlock's time passes.
 *
 * CLOCK_BOOTTIME stands at STEPPED_FROM, in milliseconds.  Whenever the process that has connected
 * to a server is idle, it sends "PID DUE" to the UDP port STEPPED_PORT, where DUE is the time of
 * its next timer, or 0.  The reply is the new time.  sweeps/stepped_run.py is the other side.
 */
#undef _FORTIFY_SOURCE /* it has an inline function named poll */
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

/* A process that outlives its test would wait forever, so it exits after this long. */
#define REPLY_MAX_SECONDS 60
#define FD_MAX 1024

static long long now_ms;
static long long due_ms[FD_MAX]; /* for each timerfd, or 0 */
static in_port_t port;
static pid_t client; /* the process that has connected to a server, or 0 */

static long long
read_variable(const char *name)
{
	const char *text = getenv(name);

	return text != NULL ? strtoll(text, NULL, 10) : 0;
}

__attribute__((constructor)) static void
read_settings(void)
{
	now_ms = read_variable("STEPPED_FROM");
	port = (in_port_t)read_variable("STEPPED_PORT");
}

int
clock_gettime(clockid_t id, struct timespec *now)
{
	if (id != CLOCK_BOOTTIME)
		return (int)syscall(SYS_clock_gettime, id, now);

	*now = (struct timespec) { now_ms / 1000, now_ms % 1000 * 1000000 };
	return 0;
}

int
socket(int domain, int type, int protocol)
{
	if (domain == AF_INET && client == 0)
		client = getpid();
	return (int)syscall(SYS_socket, domain, type, protocol);
}

int
timerfd_create(int clock, int flags)
{
	int fd = (int)syscall(SYS_timerfd_create, clock, flags);

	if (fd < 0 || fd >= FD_MAX)
		abort();
	due_ms[fd] = 0;
	return fd;
}

/* rlock sets only absolute times of CLOCK_BOOTTIME. */
int
timerfd_settime(int fd, int flags, const struct itimerspec *when, struct itimerspec *old)
{
	static const struct itimerspec never;

	due_ms[fd] = when->it_value.tv_sec * 1000LL + when->it_value.tv_nsec / 1000000;
	return (int)syscall(SYS_timerfd_settime, fd, flags, &never, old);
}

static void
fire_timer(int timer_fd)
{
	static const struct itimerspec past = { .it_value.tv_nsec = 1 };
	struct pollfd timer = { .fd = timer_fd, .events = POLLIN };

	due_ms[timer_fd] = 0;
	syscall(SYS_timerfd_settime, timer_fd, TFD_TIMER_ABSTIME, &past, NULL);
	ppoll(&timer, 1, NULL, NULL);
}

/* Each question has a new socket, because rlock closes descriptors that it does not know. */
static void
ask_for_time(int timer_fd)
{
	static const struct timespec limit = { .tv_sec = REPLY_MAX_SECONDS };
	const struct sockaddr_in test = { .sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	struct pollfd reply = { .fd = socket(AF_INET, SOCK_DGRAM, 0), .events = POLLIN };
	char text[32] = "";

	if (reply.fd == -1 || connect(reply.fd, (const struct sockaddr *)&test, sizeof(test)) == -1)
		_exit(EXIT_FAILURE);

	dprintf(reply.fd, "%d %lld", (int)client, due_ms[timer_fd]);
	if (ppoll(&reply, 1, &limit, NULL) != 1 || read(reply.fd, text, sizeof(text) - 1) <= 0)
		_exit(EXIT_FAILURE);
	close(reply.fd);
	now_ms = strtoll(text, NULL, 10);
}

/* Returns the timerfd among these descriptors, or -1. */
static int
find_timer(const struct pollfd *fds, nfds_t count)
{
	struct itimerspec unused;
	nfds_t i;

	for (i = 0; i < count; i++)
		if (timerfd_gettime(fds[i].fd, &unused) == 0)
			return fds[i].fd;
	return -1;
}

/* This is poll.  It has another name in C, where <poll.h> says that poll does not read fds. */
int stepped_poll(struct pollfd *fds, nfds_t count, int ms) __asm__("poll");

int
stepped_poll(struct pollfd *fds, nfds_t count, int ms)
{
	static const struct timespec at_once;
	const struct timespec limit = { ms / 1000, ms % 1000 * 1000000L };
	int ready, timer_fd;

	if (ms >= 0 || (timer_fd = find_timer(fds, count)) == -1)
		return ppoll(fds, count, ms < 0 ? NULL : &limit, NULL);

	/* The test steps only one process, so a release in the background ends here. */
	if (client != 0 && client != getpid())
		_exit(EXIT_FAILURE);

	for (;;) {
		if (due_ms[timer_fd] != 0 && due_ms[timer_fd] <= now_ms)
			fire_timer(timer_fd);
		if ((ready = ppoll(fds, count, client != 0 ? &at_once : NULL, NULL)) != 0)
			return ready;
		ask_for_time(timer_fd);
	}
}
