/* SPDX-License-Identifier: MIT */
/*
 * tls_identity: the client certificate that rlock shows to a server, and its private key.
 */
#ifndef RLOCK_TLS_IDENTITY_H
#define RLOCK_TLS_IDENTITY_H

#include "util/fault.h"
#include "net/tls_api.h"
#include "net/tls_file.h"

/* A struct of zeros has no certificate. */
struct tls_identity {
	X509		*cert;
	OPENSSL_STACK	*chain;		/* the intermediate certificates */
	EVP_PKEY	*key;
};

/*
 * Replace *id by what is in the two files, which may be the same.  Returns 0, or -1 and a
 * FAULT_USAGE if a connection of ctx could not use them.  Then *id stays as it is.
 */
int tls_identity_load(struct tls_identity *id, SSL_CTX *ctx, const struct tls_file *cert,
    const struct tls_file *key, struct fault *fault);

/* Make ssl show the certificate, if there is one.  Returns 0 or -1. */
int tls_identity_use(const struct tls_identity *id, SSL *ssl);

#endif
