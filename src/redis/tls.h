/* SPDX-License-Identifier: MIT */
/*
 * tls: sends and receives over a connected socket with TLS, without blocking.  The version is TLS
 * 1.2 or later.  Unless --tls-insecure is used, the server's certificate must be trusted,
 * and must be for the name or address of the server.
 */
#ifndef RLOCK_TLS_H
#define RLOCK_TLS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "util/fault.h"
#include "options/config.h"

struct tls;

/*
 * Prepare TLS for one connection.  This sends nothing.  host is the server's name or IP address,
 * which its certificate has to match.  On failure, returns NULL and a fault: FAULT_UNAVAILABLE
 * if OpenSSL is not installed or rlock was built without TLS, FAULT_USAGE if a file that the
 * options name can't be used.
 */
struct tls *tls_new(const struct tls_options *options, const char *host,
    struct fault *fault);
void tls_free(struct tls *t);

/* Go on with the handshake.  To be called when the socket has connected, and whenever it can
 * send or receive, until the handshake is done.  Returns 1 if it is done, 0 if it is not done yet,
 * or -1 if it has failed; tls_fault says why. */
int tls_handshake(struct tls *t, int fd);

/* Like send(2) and recv(2) on fd.  They fail with EAGAIN before the handshake is done.  If the
 * connection is broken, they fail with EPROTO, and tls_fault says why. */
ssize_t tls_send(struct tls *t, int fd, const void *data,
    size_t len);
ssize_t tls_recv(struct tls *t, int fd, void *data, size_t cap);

/* Are there encrypted bytes that the socket has not taken yet? */
bool tls_wants_write(const struct tls *t);

/* Why the handshake or the connection has failed; NULL if it has not. */
const struct fault *tls_fault(const struct tls *t);

#endif
