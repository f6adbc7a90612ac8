/* SPDX-License-Identifier: MIT */
/*
 * late_ack: a library to be preloaded.  On loopback, data are acknowledged before send(2) returns.
 * With this library, they count as unacknowledged for a while, as on a real network, unless a reply
 * has come in that time.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

constexpr unsigned int ROUND_TRIP_MS = 20;

static bool
has_just_sent(int fd)
{
	struct tcp_info info;
	socklen_t len = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	    info.tcpi_last_data_sent < ROUND_TRIP_MS && info.tcpi_last_data_recv >= ROUND_TRIP_MS;
}

int
ioctl(int fd, unsigned long request, ...)
{
	va_list args;

	va_start(args, request);
	void *arg = va_arg(args, void *);
	va_end(args);

	int result = (int)syscall(SYS_ioctl, fd, request, arg);

	if (result == 0 && request == TIOCOUTQ && has_just_sent(fd))
		++*(int *)arg;
	return result;
}
