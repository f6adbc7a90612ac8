/* SPDX-License-Identifier: MIT */
/*
 * tls: encrypts and decrypts the bytes of one TLS connection, and does its handshake.
 * Sending and receiving the encrypted bytes is left to the caller.  The version is TLS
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

/* Add encrypted bytes that the server has sent.  Returns 0, or -1 if there is no memory. */
int tls_feed_input(struct tls *t, const void *data, size_t len);

/* Take up to cap of the encrypted bytes that are to be sent to the server, and store them in out.
 * Returns their number. */
size_t tls_take_output(struct tls *t, void *out, size_t cap);

/* Go on with the handshake.  Returns 1 if it is done, 0 if it needs more bytes from the server,
 * or -1 and a FAULT_UNAVAILABLE. */
int tls_handshake(struct tls *t, struct fault *fault);

/*
 * After the handshake: encrypt data for the server, or decrypt what it has sent.  Both functions
 * return how many bytes they have taken from data or stored in out; or 0 if the server has ended
 * the connection; or -1 with errno EAGAIN if more bytes from the server are needed, or with
 * EPROTO and a fault.
 */
ssize_t tls_encrypt(struct tls *t, const void *data, size_t len,
    struct fault *fault);
ssize_t tls_decrypt(struct tls *t, void *out, size_t cap, struct fault *fault);

#endif
