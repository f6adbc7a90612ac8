/* SPDX-License-Identifier: MIT */
/*
 * tls_socket: sends and receives over a connected socket with TLS, without blocking.
 */
#ifndef RLOCK_TLS_SOCKET_H
#define RLOCK_TLS_SOCKET_H

#include <stdbool.h>
#include <sys/types.h>

#include "util/fault.h"
#include "redis/tls.h"

struct tls_socket;

/* host is the server's name or IP address, which its certificate has to match.  Returns
 * NULL and a fault if TLS cannot be used, for example if OpenSSL is not installed. */
struct tls_socket *tls_socket_new(const struct tls_options *options,
    const char *host, struct fault *fault);
void tls_socket_free(struct tls_socket *s);

/* Go on with the handshake.  To be called when the socket has connected, and whenever it can
 * send or receive.  Returns 1 if the handshake is done, 0 if it is not done yet, or -1 if it
 * has failed; tls_socket_fault says why. */
int tls_socket_handshake(struct tls_socket *s, int fd);

/* Like send(2) and recv(2) on fd.  They fail with EAGAIN before the handshake is done.  If the
 * connection is broken, they fail with EPROTO, and tls_socket_fault says why. */
ssize_t tls_socket_send(struct tls_socket *s, int fd, const void *data,
    size_t len);
ssize_t tls_socket_recv(struct tls_socket *s, int fd, void *data, size_t cap);

/* Are there encrypted bytes that the socket has not taken yet? */
bool tls_socket_wants_write(const struct tls_socket *s);

/* Why the handshake or the connection has failed; NULL if it has not. */
const struct fault *tls_socket_fault(const struct tls_socket *s);

#endif
