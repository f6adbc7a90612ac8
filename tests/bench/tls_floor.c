/* SPDX-License-Identifier: MIT */
/*
 * tls_floor PORT: the least that a client of OpenSSL has to do.  It connects to
 * localhost, checks the certificate against the hashed directory SSL_CERT_DIR,
 * and sends PING.
 */
#include <openssl/ssl.h>

#include "bench.h"

int
main(int argc, char **argv)
{
	char address[40], reply[16];
	SSL_CTX *ctx;
	SSL *ssl;
	BIO *bio;

	if (argc != 2)
		return 64;
	snprintf(address, sizeof(address), "127.0.0.1:%s", argv[1]);
	if ((ctx = SSL_CTX_new(TLS_client_method())) == NULL ||
	    SSL_CTX_load_verify_locations(ctx, NULL, getenv("SSL_CERT_DIR")) != 1 ||
	    (ssl = SSL_new(ctx)) == NULL ||
	    X509_VERIFY_PARAM_set1_host(SSL_get0_param(ssl), "localhost", 0) != 1 ||
	    (bio = BIO_new_connect(address)) == NULL)
		die("OpenSSL");
	BIO_set_conn_mode(bio, BIO_SOCK_NODELAY);
	SSL_set_verify(ssl, SSL_VERIFY_PEER, NULL);
	SSL_set_bio(ssl, bio, bio);
	_exit(SSL_connect(ssl) != 1 || SSL_write(ssl, "PING\r\n", 6) != 6 ||
	    SSL_read(ssl, reply, sizeof(reply)) != 7);
}
