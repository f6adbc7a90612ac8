/* SPDX-License-Identifier: MIT */
/*
 * tls: OpenSSL is loaded only if a URL needs TLS, so that other runs start faster.  OpenSSL
 * reads from memory and writes to memory (BIOs).  So it never touches the socket, and cannot
 * cause SIGPIPE.
 */
#include "redis/tls.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "redis/tls_api.h"
#include "redis/tls_numbers.h"

/* If a server speaks TLS, the first byte that it sends is one of these. */
#define RECORD_ALERT 0x15
#define RECORD_HANDSHAKE 0x16

struct tls {
	struct ssl_ctx_st *ctx;
	struct ssl_st *ssl;
	struct bio_st *in, *out; /* encrypted bytes from and to the server */
	int first_byte; /* the first byte that the server has sent, or -1 */
	bool accepts_any_certificate;
};

/* For each function in tls_api.h, a pointer to it: p_SSL_new for SSL_new, and so on.  load_openssl
 * sets them. */
#define POINTER(returns, name, arguments) static returns(*p_##name) arguments;
TLS_API(POINTER)
#undef POINTER

/* Load OpenSSL, unless it is already loaded.  Returns 0, or -1 and a fault. */
static int
load_openssl(struct fault *fault)
{
	static void *library;
	const char *missing = NULL;

	if (library != NULL)
		return 0;
	library = dlopen("libssl.so.3", RTLD_NOW | RTLD_LOCAL);
	if (library == NULL)
		library = dlopen("libssl.so.1.1", RTLD_NOW | RTLD_LOCAL);
	if (library == NULL)
		return fault_set(fault, FAULT_UNAVAILABLE, 0,
		    "TLS needs OpenSSL's libssl.so.3 or libssl.so.1.1, which is not installed (on Debian, install libssl3)");
		/* ISO C has no cast from an object pointer to a function pointer, so copy it. */
#define LOOK_UP(returns, name, arguments) \
	{ \
		void *found = dlsym(library, #name); \
		memcpy(&p_##name, &found, sizeof(found)); \
		if (found == NULL) \
			missing = #name; \
	}
	TLS_API(LOOK_UP)
#undef LOOK_UP
	if (missing == NULL)
		return 0;
	dlclose(library);
	library = NULL;
	return fault_set(fault, FAULT_UNAVAILABLE, 0,
	    "TLS: this libssl has no %s", missing);
}

static const char *
last_openssl_error(void)
{
	const char *text = p_ERR_reason_error_string(p_ERR_peek_last_error());

	return text == NULL ? "no reason given" : text;
}

/* Fill in a fault that says why OpenSSL could not load the file of this option.  Returns -1. */
static int
set_file_fault(struct fault *fault, const char *option, const char *file)
{
	if (access(file, R_OK) == -1)
		return fault_set(fault, FAULT_USAGE, errno,
		    "option %s: '%.200s'", option, file);
	return fault_set(fault, FAULT_USAGE, 0, "option %s: '%.200s': %s",
	    option, file, last_openssl_error());
}

/* Load the certificates that rlock trusts, and its own certificate and key, if any.  Unless
 * --tls-insecure is used, make OpenSSL check the server's certificate. */
static int
set_certificates(struct ssl_ctx_st *ctx, const struct tls_options *o,
    struct fault *fault)
{
	if (o->cacert != NULL &&
	    p_SSL_CTX_load_verify_locations(ctx, o->cacert, NULL) != 1)
		return set_file_fault(fault, "--tls-cacert", o->cacert);
	if (o->cacert == NULL)
		/* Ignore an error: without the system's certificates, the handshake fails later,
		 * and reports that the server cannot be trusted. */
		(void)p_SSL_CTX_set_default_verify_paths(ctx);
	if (o->cert != NULL &&
	    p_SSL_CTX_use_certificate_chain_file(ctx, o->cert) != 1)
		return set_file_fault(fault, "--tls-cert", o->cert);
	if (o->key != NULL &&
	    (p_SSL_CTX_use_PrivateKey_file(ctx, o->key, FILETYPE_PEM) != 1 ||
		p_SSL_CTX_check_private_key(ctx) != 1))
		return set_file_fault(fault, "--tls-key", o->key);
	p_SSL_CTX_set_verify(ctx, o->insecure ? VERIFY_NONE : VERIFY_PEER,
	    NULL);
	return 0;
}

/* Set the host name or IP address that the server's certificate must have.  rlock also sends a
 * host name to the server, which may have several certificates (SNI).  Returns 0 or -1. */
static int
set_server_name(struct ssl_st *ssl, const char *host)
{
	struct X509_VERIFY_PARAM_st *param = p_SSL_get0_param(ssl);
	char name[256];
	struct in6_addr address;
	bool ok = false;

	if (inet_pton(AF_INET, host, &address) == 1 ||
	    inet_pton(AF_INET6, host, &address) == 1)
		ok = p_X509_VERIFY_PARAM_set1_ip_asc(param, host) == 1;
	else if (strlen(host) < sizeof(name)) {
		strcpy(name, host);
		p_X509_VERIFY_PARAM_set_hostflags(param, NO_PARTIAL_WILDCARDS);
		ok = p_X509_VERIFY_PARAM_set1_host(param, host, 0) == 1 &&
		    p_SSL_ctrl(ssl, CTRL_SET_HOSTNAME, NAMETYPE_HOST, name) ==
			1;
	}
	return ok ? 0 : -1;
}

static int
create_openssl_objects(struct tls *t, const struct tls_options *o,
    const char *host, struct fault *fault)
{
	p_ERR_clear_error();
	if ((t->ctx = p_SSL_CTX_new(p_TLS_client_method())) == NULL)
		goto out;
	if (set_certificates(t->ctx, o, fault) == -1)
		return -1;
	if (p_SSL_CTX_ctrl(t->ctx, CTRL_SET_MIN_VERSION, VERSION_TLS_1_2,
		NULL) != 1 ||
	    (t->ssl = p_SSL_new(t->ctx)) == NULL ||
	    (t->in = p_BIO_new(p_BIO_s_mem())) == NULL)
		goto out;
	if ((t->out = p_BIO_new(p_BIO_s_mem())) == NULL) {
		p_BIO_free(t->in);
		goto out;
	}
	p_SSL_set_bio(t->ssl, t->in, t->out);
	if (set_server_name(t->ssl, host) == 0)
		return 0;
out:
	return fault_set(fault, FAULT_SYSTEM, 0, "TLS: %s",
	    last_openssl_error());
}

/* Prepare TLS for one connection.  `host` is the name to expect in the server's certificate. */
struct tls *
tls_new(const struct tls_options *o, const char *host, struct fault *fault)
{
	struct tls *t;

	if (load_openssl(fault) == -1)
		return NULL;
	if ((t = calloc(1, sizeof(*t))) == NULL) {
		fault_set_no_memory(fault);
		return NULL;
	}
	t->first_byte = -1;
	t->accepts_any_certificate = o->insecure != 0;
	if (create_openssl_objects(t, o, host, fault) == 0)
		return t;
	tls_free(t);
	return NULL;
}

void
tls_free(struct tls *t)
{
	if (t == NULL)
		return;
	if (t->ssl != NULL)
		p_SSL_free(t->ssl);
	if (t->ctx != NULL)
		p_SSL_CTX_free(t->ctx);
	free(t);
}

/* Pass encrypted bytes from the server to OpenSSL.  Returns 0, or -1 if there is no memory. */
int
tls_feed_input(struct tls *t, const void *data, size_t len)
{
	if (len == 0)
		return 0;
	if (t->first_byte == -1)
		t->first_byte = *(const unsigned char *)data;
	return len <= INT_MAX &&
		p_BIO_write(t->in, data, (int)len) == (int)len ?
	    0 :
	    -1;
}

/* Move the encrypted bytes that are to be sent to the server into out.  Returns their number. */
size_t
tls_take_output(struct tls *t, void *out, size_t cap)
{
	int n = p_BIO_read(t->out, out, cap > INT_MAX ? INT_MAX : (int)cap);

	return n > 0 ? (size_t)n : 0;
}

/* Fill in a fault that says why the handshake or the connection has failed.  Returns -1. */
static int
explain_tls_failure(const struct tls *t, struct fault *fault)
{
	long verdict = p_SSL_get_verify_result(t->ssl);
	const char *hint = "";

	if (t->first_byte != -1 && t->first_byte != RECORD_HANDSHAKE &&
	    t->first_byte != RECORD_ALERT)
		return fault_set(fault, FAULT_UNAVAILABLE, 0,
		    "the server does not speak TLS on this port (without TLS, use redis:// or sentinel://)");
	/* With --tls-insecure, OpenSSL still reports a bad certificate in `verdict`, but that
	 * certificate is not the cause of the failure. */
	if (verdict == X509_OK || t->accepts_any_certificate)
		return fault_set(fault, FAULT_UNAVAILABLE, 0, "TLS: %s",
		    last_openssl_error());
	if (verdict == X509_WRONG_HOST || verdict == X509_WRONG_IP)
		hint = " (it is for another name, not the one in the URL)";
	else if (verdict == X509_NO_ISSUER || verdict == X509_NO_ISSUER_HERE ||
	    verdict == X509_SELF_SIGNED || verdict == X509_SELF_SIGNED_CHAIN)
		hint = " (use --tls-cacert FILE to trust another authority)";
	return fault_set(fault, FAULT_UNAVAILABLE, 0,
	    "TLS: the server's certificate cannot be trusted: %s%s",
	    p_X509_verify_cert_error_string(verdict), hint);
}

/* Go on with the handshake.  Returns 1 if it is done, 0 if it needs more bytes from the server, or
 * -1 and a fault. */
int
tls_handshake(struct tls *t, struct fault *fault)
{
	int n;

	p_ERR_clear_error();
	if ((n = p_SSL_connect(t->ssl)) == 1)
		return 1;
	if (p_SSL_get_error(t->ssl, n) == ERROR_WANT_READ)
		return 0;
	return explain_tls_failure(t, fault);
}

/* n is the result of SSL_read or SSL_write.  Returns the number of bytes, 0 if the server has
 * closed the connection, or -1 with errno: EAGAIN if OpenSSL needs more input, or EPROTO with a
 * fault. */
static ssize_t
translate_ssl_result(const struct tls *t, int n, struct fault *fault)
{
	if (n > 0)
		return n;
	switch (p_SSL_get_error(t->ssl, n)) {
	case ERROR_WANT_READ:
		errno = EAGAIN;
		return -1;
	case ERROR_ZERO_RETURN:
		return 0;
	}
	explain_tls_failure(t, fault);
	errno = EPROTO;
	return -1;
}

/* Encrypt data for the server.  The caller gets the encrypted bytes from tls_take_output. */
ssize_t
tls_encrypt(struct tls *t, const void *data, size_t len, struct fault *fault)
{
	p_ERR_clear_error();
	return translate_ssl_result(t,
	    p_SSL_write(t->ssl, data, len > INT_MAX ? INT_MAX : (int)len),
	    fault);
}

/* Decrypt the bytes that were passed to tls_feed_input, and store the result in out. */
ssize_t
tls_decrypt(struct tls *t, void *out, size_t cap, struct fault *fault)
{
	p_ERR_clear_error();
	return translate_ssl_result(t,
	    p_SSL_read(t->ssl, out, cap > INT_MAX ? INT_MAX : (int)cap), fault);
}
