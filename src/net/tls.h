/* SPDX-License-Identifier: MIT */
/*
 * tls: sends and receives over a connected socket with TLS, without blocking.  The version is TLS
 * 1.2 or later.  Unless --tls-insecure is used, the server's certificate must be trusted,
 * and must be for the server's name or address, or for a host of the URL.
 *
 * All connections of a process have the same options.  Each new connection reads the files of
 * these options again, in case they were renewed.  If a file has become unusable, or a certificate
 * and its key do not belong together, what was read before stays in use.
 */
#ifndef RLOCK_TLS_H
#define RLOCK_TLS_H

#include <stddef.h>
#include <sys/types.h>

#include "util/fault.h"
#include "options/config.h"

struct tls;

/* Load OpenSSL, and return its name and version, or NULL and a FAULT_SETUP. */
const char *tls_library(struct fault *fault);

/* Read the files of the options, unless that is already done.  This waits for the writer of a pipe,
 * so call it while signals are not blocked.  tls_prepare reports any error. */
void tls_read_files(const struct tls_options *options);

/*
 * Do what is slow, once for all connections: load OpenSSL, and the files of the options.  Returns
 * 0, or -1 and a fault: FAULT_SETUP if OpenSSL is not installed or rlock was built without TLS,
 * FAULT_USAGE if a file can't be used.
 */
int tls_prepare(const struct tls_options *options, struct fault *fault);

/* Prepare TLS for one connection to this server.  This sends nothing.  On failure, returns NULL
 * and a fault, as tls_prepare does. */
struct tls *tls_new(const struct tls_options *options, const struct endpoint *server,
    struct fault *fault);

/* Free t.  The name tls_free is taken in the archives of OpenSSL 3.5. */
void tls_delete(struct tls *t);

/* Go on with the handshake.  To be called when the socket has connected, and whenever it can
 * send or receive, until the handshake is done.  Returns 1 if it is done, 0 if it is not done yet,
 * or -1 if it has failed; tls_fault says why. */
int tls_handshake(struct tls *t, int fd);

/* Like send(2) and recv(2) on fd.  They fail with EAGAIN before the handshake is done.  If the
 * connection has ended, they fail with EPROTO, and tls_fault says why.  Bytes that the socket does
 * not take at once are buffered, and count as sent.  If the socket breaks while sending, the next
 * tls_recv reports the error, after it has read what the server has sent. */
ssize_t tls_send(struct tls *t, int fd, const void *data,
    size_t len);
ssize_t tls_recv(struct tls *t, int fd, void *data, size_t cap);

/* Are there encrypted bytes that the socket has not taken yet? */
bool tls_wants_write(const struct tls *t);

/* Is there no sign yet that the server speaks TLS?  That is so until it sends its first byte,
 * unless an earlier connection to it has worked. */
bool tls_is_unproven(const struct tls *t);

/* Fail with the fault that the server does not speak TLS. */
void tls_fail_as_plain(struct tls *t);

/* Why the handshake or the connection has failed; NULL if it has not.  The code is FAULT_SETUP if
 * rlock or the server has refused the other side, and FAULT_UNAVAILABLE if the connection broke. */
const struct fault *tls_fault(const struct tls *t);

#endif
