/* SPDX-License-Identifier: MIT */
/*
 * tls_socket: redis/tls encrypts and decrypts the data, and this file sends and receives the
 * encrypted bytes.  Those that the socket does not take at once wait in `out`.
 */
#include "redis/tls_socket.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "util/buf.h"

struct tls_socket {
	struct tls *tls;
	struct buf out; /* encrypted, and not sent yet */
	bool handshake_done;
	bool ended;	      /* the server has closed the connection */
	bool has_received;    /* the server has sent data after the handshake */
	bool has_certificate; /* rlock has a client certificate */
	struct fault fault;   /* why TLS has failed; FAULT_NONE if it has not */
};

struct tls_socket *
tls_socket_new(const struct tls_options *options, const char *host,
    struct fault *fault)
{
	struct tls_socket *s = calloc(1, sizeof(*s));

	if (s == NULL) {
		fault_set_no_memory(fault);
		return NULL;
	}
	s->has_certificate = options->cert != NULL;
	if ((s->tls = tls_new(options, host, fault)) == NULL) {
		free(s);
		return NULL;
	}
	return s;
}

void
tls_socket_free(struct tls_socket *s)
{
	tls_free(s->tls);
	buf_free(&s->out);
	free(s);
}

/* Record in s->fault that the connection broke with the errno value `error`, unless there is an
 * earlier fault.  Returns -1 with errno set to EPROTO. */
static int
note_connection_lost(struct tls_socket *s, int error)
{
	/* If a server requires a client certificate and gets none, it sends a TLS alert that
	   says so.  But it often closes the connection before rlock can read the alert.  So the
	   message has a hint. */
	if (s->fault.code == FAULT_NONE)
		fault_set(&s->fault, FAULT_UNAVAILABLE, 0,
		    "TLS: the connection was lost: %s%s", strerror(error),
		    s->handshake_done && !s->has_received &&
			    !s->has_certificate ?
			" (if the server requires a client certificate, use --tls-cert)" :
			"");
	errno = EPROTO;
	return -1;
}

/* Send the encrypted bytes, as many as the socket takes.  Returns 0, or -1 with errno set to EPROTO
 * and the reason in s->fault. */
static int
send_encrypted(struct tls_socket *s, int fd)
{
	char chunk[4096];
	size_t len;
	ssize_t n;

	for (;;) {
		while ((len = tls_take_output(s->tls, chunk, sizeof(chunk))) >
		    0)
			buf_put(&s->out, chunk, len);
		if (s->out.failed)
			return note_connection_lost(s, ENOMEM);
		if (s->out.len == 0)
			return 0;
		n = send(fd, s->out.data, s->out.len,
		    MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n == -1 && errno == EAGAIN)
			return 0;
		if (n == -1 && errno != EINTR)
			return note_connection_lost(s, errno);
		if (n > 0)
			buf_remove_prefix(&s->out, (size_t)n);
	}
}

/* Pass all bytes that have arrived to the TLS library.  Returns 0, or -1 with errno set to EPROTO
 * and the reason in s->fault. */
static int
receive_encrypted(struct tls_socket *s, int fd)
{
	char chunk[4096];
	ssize_t n;

	while (!s->ended) {
		n = recv(fd, chunk, sizeof(chunk), MSG_DONTWAIT);
		if (n == -1 && errno == EINTR)
			continue;
		if (n == -1 && errno == EAGAIN)
			return 0;
		if (n == -1)
			return note_connection_lost(s, errno);
		s->ended = n == 0;
		if (tls_feed_input(s->tls, chunk, (size_t)n) == -1)
			return note_connection_lost(s, ENOMEM);
	}
	return 0;
}

/* Continues the handshake as far as possible without blocking.  Returns 1 if it is done, 0 if the
 * caller has to call again when the socket is ready, or -1 if it has failed. */
int
tls_socket_handshake(struct tls_socket *s, int fd)
{
	int done;

	if (s->handshake_done)
		return 1;
	if (receive_encrypted(s, fd) == -1)
		return -1;
	done = tls_handshake(s->tls, &s->fault);
	/* If the handshake has failed, this sends the reason to the server. */
	if (send_encrypted(s, fd) == -1 || done == -1)
		return -1;
	if (done == 0 && s->ended)
		return fault_set(&s->fault, FAULT_UNAVAILABLE, 0,
		    "the server closed the connection during the TLS handshake (does it speak TLS on this port?)");
	s->handshake_done = done == 1;
	return done;
}

/*
 * Call this with the result n of tls_encrypt or tls_decrypt.  Notes the fault if the connection is
 * broken, and sends any output of the TLS library.  There can be output even if n is -1: a TLS
 * alert, or the reply to the server's request for new encryption keys.  Returns n with errno
 * unchanged.  If sending fails, returns -1 with errno set to EPROTO.
 */
static ssize_t
note_fault_and_send_output(struct tls_socket *s, int fd, ssize_t n,
    const struct fault *fault)
{
	int error = errno;

	if (n == -1 && error == EPROTO && s->fault.code == FAULT_NONE)
		s->fault = *fault;
	if (send_encrypted(s, fd) == -1)
		return -1;
	errno = error;
	return n;
}

/* Works like send(2), but encrypts the data.  Bytes that the socket does not take at once wait in
 * s->out, and count as sent. */
ssize_t
tls_socket_send(struct tls_socket *s, int fd, const void *data, size_t len)
{
	struct fault fault;
	ssize_t n;

	if (!s->handshake_done) {
		errno = EAGAIN;
		return -1;
	}
	n = tls_encrypt(s->tls, data, len, &fault);
	return note_fault_and_send_output(s, fd, n, &fault);
}

/* Decrypt until `data` is full or nothing is left.  If `data` is not full, the caller waits in
 * poll(2) before it reads again, and bytes left inside the TLS library would not wake it up. */
ssize_t
tls_socket_recv(struct tls_socket *s, int fd, void *data, size_t cap)
{
	struct fault fault;
	size_t done = 0;
	ssize_t n = 0;

	if (!s->handshake_done) {
		errno = EAGAIN;
		return -1;
	}
	if (receive_encrypted(s, fd) == -1)
		return -1;
	while (done < cap) {
		n = tls_decrypt(s->tls, (char *)data + done, cap - done,
		    &fault);
		if (n <= 0)
			break;
		s->has_received = true;
		done += (size_t)n;
	}
	if (done == 0 && n == -1 && errno == EAGAIN && s->ended)
		return 0;
	return note_fault_and_send_output(s, fd, done > 0 ? (ssize_t)done : n,
	    &fault);
}

bool
tls_socket_wants_write(const struct tls_socket *s)
{
	return s->out.len > 0;
}

const struct fault *
tls_socket_fault(const struct tls_socket *s)
{
	return s->fault.code != FAULT_NONE ? &s->fault : NULL;
}
