/* SPDX-License-Identifier: MIT */
/*
 * tls: stands in for src/net/tls.c, and encrypts nothing.  The handshake is an unknown command,
 * to which the server replies with one line.  Like a real one, it takes a round trip, and needs the
 * server's process, not just its host.
 */
#include "net/tls.h"

#include <errno.h>
#include <string.h>

#include "process.h"
#include "system.h"
#include "world.h"

struct tls {
	enum { STATE_NEW, STATE_GREETING, STATE_OPEN } state;
	struct fault fault;
};

const char *
tls_library(struct fault *)
{
	return "sim";
}

void
tls_read_files(const struct tls_options *)
{
}

int
tls_prepare(const struct tls_options *, struct fault *)
{
	return 0;
}

struct tls *
tls_new(const struct tls_options *, const struct endpoint *, struct fault *)
{
	current->tls_opened_at = world_now;
	return sim_calloc(1, sizeof(struct tls));
}

void
tls_delete(struct tls *t)
{
	sim_free(t);
}

static ssize_t
receive(struct tls *t, int fd, void *data, size_t cap)
{
	ssize_t len = sim_recv(fd, data, cap, 0);

	if (len > 0 || (len == -1 && errno == EAGAIN))
		return len;

	fault_set(&t->fault, FAULT_UNAVAILABLE, 0, "%s",
	    len == 0 ? "the server closed the connection" : strerror(errno));
	errno = EPROTO;
	return -1;
}

int
tls_handshake(struct tls *t, int fd)
{
	static const char hello[] = "*1\r\n$9\r\nHANDSHAKE\r\n";
	char reply[200];

	if (t->state == STATE_NEW) {
		t->state = STATE_GREETING;
		(void)sim_send(fd, hello, strlen(hello), 0);
	}

	if (receive(t, fd, reply, sizeof(reply)) == -1)
		return errno == EAGAIN ? 0 : -1;
	t->state = STATE_OPEN;
	return 1;
}

ssize_t
tls_send(struct tls *t, int fd, const void *data, size_t len)
{
	if (t->state != STATE_OPEN) {
		errno = EAGAIN;
		return -1;
	}

	(void)sim_send(fd, data, len, 0); /* tls_recv reports any error */
	return (ssize_t)len;
}

ssize_t
tls_recv(struct tls *t, int fd, void *data, size_t cap)
{
	if (t->state != STATE_OPEN) {
		errno = EAGAIN;
		return -1;
	}
	return receive(t, fd, data, cap);
}

bool
tls_wants_write(const struct tls *)
{
	return false;
}

/* rlock need not probe whether the server speaks TLS. */
bool
tls_is_unproven(const struct tls *)
{
	return false;
}

void
tls_fail_as_plain(struct tls *)
{
}

const struct fault *
tls_fault(const struct tls *t)
{
	return t->fault.code != FAULT_NONE ? &t->fault : NULL;
}
