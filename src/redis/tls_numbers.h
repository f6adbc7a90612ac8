/* SPDX-License-Identifier: MIT */
/*
 * tls_numbers: the constants of OpenSSL that tls.c uses, under other names.  rlock is built
 * without OpenSSL's headers, so this file repeats the numbers.  They are the same in 1.1.1 and
 * 3.x.  If the headers are installed, tests/unit/test_tls_api.c compares the numbers with them.
 */
#ifndef RLOCK_TLS_NUMBERS_H
#define RLOCK_TLS_NUMBERS_H

/* Each line is X(name in rlock, name in OpenSSL, number). */
#define TLS_NUMBERS(X) \
	X(FILETYPE_PEM, SSL_FILETYPE_PEM, 1) \
	X(VERIFY_NONE, SSL_VERIFY_NONE, 0) \
	X(VERIFY_PEER, SSL_VERIFY_PEER, 1) \
	X(NO_PARTIAL_WILDCARDS, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS, 4) \
	X(CTRL_SET_HOSTNAME, SSL_CTRL_SET_TLSEXT_HOSTNAME, 55) \
	X(CTRL_SET_MIN_VERSION, SSL_CTRL_SET_MIN_PROTO_VERSION, 123) \
	X(NAMETYPE_HOST, TLSEXT_NAMETYPE_host_name, 0) \
	X(VERSION_TLS_1_2, TLS1_2_VERSION, 0x0303) \
	X(ERROR_WANT_READ, SSL_ERROR_WANT_READ, 2) \
	X(ERROR_ZERO_RETURN, SSL_ERROR_ZERO_RETURN, 6) \
	X(X509_OK, X509_V_OK, 0) \
	X(X509_NO_ISSUER, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT, 2) \
	X(X509_SELF_SIGNED, X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT, 18) \
	X(X509_SELF_SIGNED_CHAIN, X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN, 19) \
	X(X509_NO_ISSUER_HERE, X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY, \
	    20) \
	X(X509_WRONG_HOST, X509_V_ERR_HOSTNAME_MISMATCH, 62) \
	X(X509_WRONG_IP, X509_V_ERR_IP_ADDRESS_MISMATCH, 64)

enum tls_number {
#define NUMBER(ours, theirs, number) ours = number,
	TLS_NUMBERS(NUMBER)
#undef NUMBER
};

#endif
