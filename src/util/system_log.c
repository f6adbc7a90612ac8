/* SPDX-License-Identifier: MIT */
#include "util/system_log.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

constexpr int CRON_WARNING = 9 * 8 + 4; /* the facility and the severity of RFC 5424 */
constexpr size_t PENDING_MAX = 8;

static char pending[PENDING_MAX][520];
static size_t pending_count;

/* Returns 0, or the errno of the failure. */
static int
send_as(int type, const char *message, size_t len)
{
	static const struct sockaddr_un address = { AF_UNIX, "/dev/log" };
	int fd = socket(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0), error = 0;

	if (fd == -1)
		return errno;

	if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) == -1 ||
	    send(fd, message, len, MSG_NOSIGNAL) == -1)
		error = errno;
	close(fd);
	return error;
}

/* Some daemons, such as syslog-ng, can listen on a stream, where a NUL ends each message. */
static void
send_message(const char *message)
{
	size_t len = strlen(message);

	if (send_as(SOCK_DGRAM, message, len) == EPROTOTYPE)
		(void)send_as(SOCK_STREAM, message, len + 1);
}

void
system_log_flush(void)
{
	for (size_t i = 0; i < pending_count; i++)
		send_message(pending[i]);
	pending_count = 0;
}

void
system_log_add(const char *line, size_t len)
{
	if (pending_count == PENDING_MAX)
		system_log_flush();

	/* The daemon adds the time and the host's name. */
	snprintf(pending[pending_count++], sizeof(pending[0]), "<%d>%.*s", CRON_WARNING, (int)len,
	    line);
}
