/* SPDX-License-Identifier: MIT */
/*
 * socket: tries to connect to all addresses of a host.  Each attempt starts 250 ms after the
 * one before, or at once if that one has failed (RFC 8305).  The first attempt that connects
 * is used, and the others are closed.  Until then, the fd of struct socket is -1.
 *
 * A server without TLS takes the start of a handshake for an unfinished line,
 * and waits for the rest.  That would look like an outage.  So if a handshake
 * gets no answer, a second connection, the probe, sends PING without TLS.
 */
#include "net/socket.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "util/system.h"
#include "net/name_cache.h"
#include "net/resolve.h"
#include "net/tls.h"

/* This is from <linux/sockios.h>, which musl does not have. */
#ifndef SIOCOUTQNSD
#define SIOCOUTQNSD 0x894B
#endif

/* If an attempt has not connected after this time, the next one starts as well.  If no name server
 * has answered after this time, the remembered addresses are tried. */
#define HEAD_START_MS 250

/* A server with TLS normally answers a handshake within this time, plus a round
 * trip. */
#define PATIENCE_MS 200

/* An attempt to connect to one of the addresses. */
struct attempt {
	struct socket *socket;
	struct loop_watch watch; /* its fd is -1 if there is no attempt */
	int64_t started_at;
};

struct socket {
	struct loop *loop;
	const struct endpoint *endpoint;
	const struct socket_handlers *handlers;
	void *arg;
	struct addresses addresses;
	int next; /* the index of the next address to try */
	struct attempt attempts[ADDRESSES_MAX];
	struct resolve *resolve; /* the DNS lookup in progress, or NULL */
	/* This timer starts the next attempt 250 ms after the one before, or reports that all
	 * attempts have failed.  If the DNS lookup is slow, it also starts the first attempt, with
	 * the remembered addresses.  It never ends a slow attempt. */
	struct loop_timer timer;
	struct fault fault;	    /* why the last attempt has failed */
	struct loop_watch watch;    /* watches the connected socket */
	int fd;			    /* the connected socket, or -1 */
	struct tls *tls;	    /* NULL: no TLS */
	const struct address *peer; /* the address of the connected socket */
	struct loop_watch probe;    /* the connection that sends PING without TLS, or fd -1 */
	struct loop_timer probe_timer;
	int64_t patience_ms; /* how long an answer to the handshake may take */
	bool speaks_plain;   /* the server has answered a PING without TLS */
};

static void start_next_attempt(struct socket *);

/* TCP_NODELAY makes requests faster.  Keepalive probes stop firewalls from dropping an idle
 * connection, and detect within 7 seconds that the server's host is down.  If that host has
 * rebooted, the next probe fails, early enough for the holder to stop its command within the
 * recovery time.  Errors are ignored, since rlock also works without these options. */
static void
set_tcp_options(int fd)
{
	static const struct {
		int level, name, value;
	} options[] = {
		{ IPPROTO_TCP, TCP_NODELAY, 1 },
		{ SOL_SOCKET, SO_KEEPALIVE, 1 },
		{ IPPROTO_TCP, TCP_KEEPIDLE, 2 },
		{ IPPROTO_TCP, TCP_KEEPINTVL, 1 },
		{ IPPROTO_TCP, TCP_KEEPCNT, 5 },
	};

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
		(void)setsockopt(fd, options[i].level, options[i].name, &options[i].value,
		    sizeof(options[i].value));
}

static int
start_connect(const struct address *address)
{
	int fd = socket(address->u.sa.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return -1;
	if (address->u.sa.sa_family != AF_UNIX)
		set_tcp_options(fd);

	if (connect(fd, &address->u.sa, address->len) == -1 && errno != EINPROGRESS) {
		int saved = errno;
		close(fd);
		errno = saved;
		return -1;
	}
	return fd;
}

static void
unwatch_and_close(struct socket *s, struct loop_watch *w)
{
	int fd = w->fd;

	if (fd == -1)
		return;
	loop_watch_remove(s->loop, w);
	close(fd);
}

static void
socket_on_probe_ready(void *arg, short)
{
	struct socket *s = arg;
	char reply[16] = "";

	/* Ignore the events from poll(2): send and recv report any error. */
	if (s->probe.events == POLLOUT) {
		s->probe.events = POLLIN;
		(void)send(s->probe.fd, "PING\r\n", 6, MSG_DONTWAIT | MSG_NOSIGNAL);
		return;
	}

	(void)recv(s->probe.fd, reply, sizeof(reply) - 1, MSG_DONTWAIT);
	unwatch_and_close(s, &s->probe);

	/* Only these replies show that the server accepts commands without TLS.  Other errors do
	 * not count, because some servers answer that they need TLS. */
	s->speaks_plain = strncmp(reply, "+PONG", 5) == 0 || strncmp(reply, "-NOAUTH", 7) == 0 ||
	    strncmp(reply, "-NOPERM", 7) == 0;
	/* A server may accept both TLS and plain connections on one port, and may only have been
	 * slow until now.  So give the handshake more time before it fails. */
	if (s->speaks_plain)
		loop_timer_set(s->loop, &s->probe_timer, system_now_plus(s->patience_ms));
}

static void
socket_on_probe_timer(void *arg)
{
	struct socket *s = arg;

	if (!tls_is_unproven(s->tls))
		return;
	if (s->speaks_plain) {
		tls_fail_as_plain(s->tls);
		s->handlers->failed(s->arg, tls_fault(s->tls));
		return;
	}

	s->probe = (struct loop_watch) { .fd = start_connect(s->peer),
		.events = POLLOUT,
		.fn = socket_on_probe_ready,
		.arg = s };
	if (s->probe.fd != -1)
		loop_watch_add(s->loop, &s->probe);
}

/* Go on with the TLS handshake.  Once it is done, the loop calls the handler `ready` directly. */
static void
socket_continue_handshake(void *arg, short revents)
{
	struct socket *s = arg;
	int done = tls_handshake(s->tls, s->fd);

	socket_want_write(s, false);
	if (done == -1)
		s->handlers->failed(s->arg, tls_fault(s->tls));
	else if (done == 1) {
		s->watch.fn = s->handlers->ready;
		s->watch.arg = s->arg;
		s->handlers->ready(s->arg, revents);
	}
}

static void
cancel_attempts_and_lookup(struct socket *s)
{
	for (int i = 0; i < ADDRESSES_MAX; i++)
		unwatch_and_close(s, &s->attempts[i].watch);
	loop_timer_clear(s->loop, &s->timer);
	resolve_free(s->resolve);
	s->resolve = NULL;
}

/* This attempt has connected: keep its socket, and close the others. */
static void
keep_connected_attempt(struct socket *s, struct attempt *a)
{
	s->fd = a->watch.fd;
	loop_watch_remove(s->loop, &a->watch);
	cancel_attempts_and_lookup(s);

	s->watch = (struct loop_watch) { .fd = s->fd, .events = POLLIN };
	if (s->tls != NULL) {
		s->watch.fn = socket_continue_handshake;
		s->watch.arg = s;
	} else {
		s->watch.fn = s->handlers->ready;
		s->watch.arg = s->arg;
	}
	loop_watch_add(s->loop, &s->watch);

	if (s->tls == NULL)
		return;
	s->peer = &s->addresses.at[a - s->attempts];
	s->patience_ms = PATIENCE_MS + (system_now() - a->started_at);
	loop_timer_set(s->loop, &s->probe_timer, system_now_plus(s->patience_ms));
}

static bool
has_open_attempt(const struct socket *s)
{
	for (int i = 0; i < ADDRESSES_MAX; i++)
		if (s->attempts[i].watch.fd != -1)
			return true;
	return false;
}

static void
note_connect_error(struct socket *s, int error)
{
	/* This user may not open the Unix socket, but other users may hold locks through it, so
	 * this is not an outage.  A retry can still help: a new socket may get its permissions a
	 * moment late. */
	if (error == EACCES && s->endpoint->kind == ENDPOINT_UNIX) {
		fault_set_advised(&s->fault, FAULT_TURNED_AWAY,
		    "this user needs access to the socket and its directory", "%s",
		    strerror(error));
		return;
	}

	/* Too many open files (EMFILE) is a problem of this process, so do not report the server as
	 * unreachable. */
	fault_set(&s->fault, error == EMFILE ? FAULT_SYSTEM : FAULT_UNAVAILABLE, 0, "%s",
	    strerror(error));
}

static void
try_next_or_report_failure(struct socket *s)
{
	if (s->next < s->addresses.count)
		start_next_attempt(s);
	else if (!has_open_attempt(s) && s->resolve == NULL)
		s->handlers->failed(s->arg, &s->fault);
}

static void
socket_on_attempt_done(void *arg, short revents)
{
	struct attempt *a = arg;
	struct socket *s = a->socket;
	socklen_t len = sizeof(int);
	int error = 0;

	if (getsockopt(a->watch.fd, SOL_SOCKET, SO_ERROR, &error, &len) == -1)
		error = errno;
	if (error == 0) {
		keep_connected_attempt(s, a);
		s->watch.fn(s->watch.arg, revents);
		return;
	}

	unwatch_and_close(s, &a->watch);
	note_connect_error(s, error);
	try_next_or_report_failure(s);
}

/* Start to connect to the next address.  If that fails at once, go on with the one after it. */
static void
start_next_attempt(struct socket *s)
{
	while (s->next < s->addresses.count) {
		struct attempt *a = &s->attempts[s->next];
		int fd = start_connect(&s->addresses.at[s->next++]);
		if (fd == -1) {
			note_connect_error(s, errno);
			continue;
		}

		a->watch = (struct loop_watch) {
			.fd = fd, .events = POLLOUT, .fn = socket_on_attempt_done, .arg = a
		};
		loop_watch_add(s->loop, &a->watch);
		a->started_at = system_now();
		if (s->next < s->addresses.count)
			loop_timer_set(s->loop, &s->timer, system_now_plus(HEAD_START_MS));
		return;
	}

	/* If all attempts have failed, let the timer report that: no handler may be called before
	   socket_open returns. */
	if (!has_open_attempt(s) && s->resolve == NULL)
		loop_timer_set(s->loop, &s->timer, system_now());
}

/* Add the newest addresses of the host to those to try.  Returns false if there are still none. */
static bool
recall_addresses(struct socket *s)
{
	name_cache_recall(s->endpoint->host, s->endpoint->port, &s->addresses);
	return s->addresses.count > 0;
}

/* Start to connect to the next address, or report that all attempts have failed. */
static void
socket_on_timer(void *arg)
{
	struct socket *s = arg;

	/* While this socket's lookup runs, keep checking the cache: the lookup of an earlier
	 * connection may end first, and store addresses there. */
	if (s->resolve != NULL && !recall_addresses(s))
		loop_timer_set(s->loop, &s->timer, system_now_plus(HEAD_START_MS));
	else
		try_next_or_report_failure(s);
}

static void
socket_on_lookup_done(void *arg, const struct fault *fault)
{
	struct socket *s = arg;

	s->resolve = NULL;
	loop_timer_clear(s->loop, &s->timer);

	if (recall_addresses(s))
		try_next_or_report_failure(s);
	else
		s->handlers->failed(s->arg, fault);
}

/* Set s->addresses, or start to ask a name server for them.  Returns 0, or -1 and a fault. */
static int
find_addresses(struct socket *s, struct fault *fault)
{
	const struct endpoint *e = s->endpoint;
	struct address *a = &s->addresses.at[0];

	if (e->kind == ENDPOINT_UNIX) {
		a->u.un.sun_family = AF_UNIX;
		strncpy(a->u.un.sun_path, e->path, sizeof(a->u.un.sun_path) - 1);
		a->len = sizeof(a->u.un);
		s->addresses.count = 1;
		return 0;
	}
	if (addresses_parse(&s->addresses, e->host, e->port))
		return 0;

	s->resolve = resolve_start(s->loop, e->host, socket_on_lookup_done, s, fault);
	if (s->resolve == NULL)
		return recall_addresses(s) ? 0 : -1;
	loop_timer_set(s->loop, &s->timer, system_now_plus(HEAD_START_MS));
	return 0;
}

struct socket *
socket_open(struct loop *loop, const struct endpoint *endpoint, const struct tls_options *tls,
    const struct socket_handlers *handlers, void *arg, struct fault *fault)
{
	struct socket *s = calloc(1, sizeof(*s));

	if (s == NULL) {
		fault_set_no_memory(fault);
		return NULL;
	}

	s->loop = loop;
	s->endpoint = endpoint;
	s->handlers = handlers;
	s->arg = arg;

	s->fd = s->watch.fd = s->probe.fd = -1;
	for (int i = 0; i < ADDRESSES_MAX; i++) {
		s->attempts[i].socket = s;
		s->attempts[i].watch.fd = -1;
	}
	loop_timer_init(&s->timer, socket_on_timer, s);
	loop_timer_init(&s->probe_timer, socket_on_probe_timer, s);

	if (tls != NULL)
		s->tls = tls_new(tls, endpoint, fault);
	if ((tls != NULL && s->tls == NULL) || find_addresses(s, fault) == -1) {
		socket_close(s);
		return NULL;
	}

	if (s->addresses.count > 0)
		start_next_attempt(s);
	return s;
}

void
socket_close(struct socket *s)
{
	if (s == NULL)
		return;

	cancel_attempts_and_lookup(s);
	loop_timer_clear(s->loop, &s->probe_timer);
	unwatch_and_close(s, &s->probe);
	unwatch_and_close(s, &s->watch);
	tls_delete(s->tls);
	free(s);
}

ssize_t
socket_send(struct socket *s, const void *data, size_t len)
{
	struct attempt *only = &s->attempts[0];

	if (s->fd != -1 && s->tls != NULL)
		return tls_send(s->tls, s->fd, data, len);
	if (s->fd != -1)
		return send(s->fd, data, len, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (s->tls != NULL || s->addresses.count != 1 || only->watch.fd == -1) {
		errno = EAGAIN;
		return -1;
	}

	/* With a single address and no TLS, try to send even before the loop has reported the
	 * connection, since a server on the same host accepts it at once. */
	ssize_t n = send(only->watch.fd, data, len, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (n > 0)
		keep_connected_attempt(s, only);
	else if (n == -1 && (errno == EPIPE || errno == ECONNRESET)) {
		/* The server has accepted the connection, written an error and closed it.  Let
		   the caller read that error, so that a message can quote it. */
		keep_connected_attempt(s, only);
		errno = EAGAIN;
	} else if (n == -1 && errno != EAGAIN) {
		/* send(2) has cleared the error of the socket, so socket_on_attempt_done would
		   take the attempt for a success.  Let the timer report the failure. */
		note_connect_error(s, errno);
		unwatch_and_close(s, &only->watch);
		loop_timer_set(s->loop, &s->timer, system_now());
		errno = EAGAIN;
	}
	return n;
}

ssize_t
socket_recv(struct socket *s, void *data, size_t cap)
{
	if (s->fd == -1) {
		errno = EAGAIN;
		return -1;
	}

	if (s->tls != NULL)
		return tls_recv(s->tls, s->fd, data, cap);
	return recv(s->fd, data, cap, MSG_DONTWAIT);
}

void
socket_want_write(struct socket *s, bool want)
{
	/* With TLS, wait for POLLOUT only if there are encrypted bytes to send.  During the
	 * handshake the socket is writable, but the caller's bytes can't be sent yet, so following
	 * `want` would cause a busy loop. */
	if (s->tls != NULL)
		want = tls_wants_write(s->tls);
	if (s->fd != -1)
		s->watch.events = want ? POLLIN | POLLOUT : POLLIN;
}

bool
socket_is_acknowledged(const struct socket *s)
{
	int unacknowledged;

	return s->fd != -1 && ioctl(s->fd, TIOCOUTQ, &unacknowledged) == 0 && unacknowledged == 0;
}

bool
socket_discard_unsent(struct socket *s)
{
	static const struct linger reset = { .l_onoff = 1 };
	int unsent;

	if (s->fd == -1 || ioctl(s->fd, SIOCOUTQNSD, &unsent) == -1 || unsent == 0)
		return false;
	return setsockopt(s->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) == 0;
}

bool
socket_waits_for_dns(const struct socket *s)
{
	return s->resolve != NULL && !has_open_attempt(s);
}

const char *
socket_connect_timeout_reason(const struct socket *s)
{
	if (socket_waits_for_dns(s) && s->addresses.count > 0)
		return "could not connect to its last address, and DNS did not answer in time";
	if (socket_waits_for_dns(s))
		return "DNS did not answer in time";
	if (s->tls == NULL || s->fd == -1)
		return "could not connect in time";
	return "the TLS handshake did not finish in time, so this port may not speak TLS";
}

const struct fault *
socket_tls_fault(const struct socket *s)
{
	return s->tls == NULL ? NULL : tls_fault(s->tls);
}
