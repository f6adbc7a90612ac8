/* SPDX-License-Identifier: MIT */
/*
 * tls: OpenSSL is loaded only if a URL needs TLS, so that other runs start faster.  OpenSSL
 * reads from memory and writes to memory (BIOs), and this file moves the encrypted bytes from
 * and to the socket.  So OpenSSL never touches the socket, and cannot cause SIGPIPE.
 */
#include "redis/tls.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "util/buf.h"
#include "redis/tls_api.h"
#include "redis/tls_numbers.h"

/* If a server speaks TLS, the first byte that it sends is one of these. */
#define RECORD_ALERT 0x15
#define RECORD_HANDSHAKE 0x16

struct tls {
	struct ssl_ctx_st *ctx;
	struct ssl_st *ssl;
	struct bio_st *in, *out; /* encrypted bytes from and to the server */
	int first_byte;	   /* the first byte that the server has sent, or -1 */
	struct buf unsent; /* encrypted bytes that the socket has not taken */
	bool accepts_any_certificate;
	bool has_certificate; /* rlock has a client certificate */
	bool handshake_done;
	bool has_received;  /* the server has sent data after the handshake */
	bool ended;	    /* the server has closed the connection */
	struct fault fault; /* why TLS has failed; FAULT_NONE if it has not */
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
#ifdef RLOCK_WITHOUT_TLS
	return fault_set(fault, FAULT_UNAVAILABLE, 0,
	    "this rlock was built without TLS (by make TLS=0)");
#else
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
#endif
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
load_certificates_and_set_checks(struct ssl_ctx_st *ctx,
    const struct tls_options *o, struct fault *fault)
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
	if (load_certificates_and_set_checks(t->ctx, o, fault) == -1)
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
	t->has_certificate = o->cert != NULL;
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
	buf_free(&t->unsent);
	free(t);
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

/* Record in t->fault that the connection broke with the errno value `error`, unless there is an
 * earlier fault.  Returns -1 with errno set to EPROTO. */
static int
note_connection_lost(struct tls *t, int error)
{
	/* If a server requires a client certificate and gets none, it sends a TLS alert that
	   says so.  But it often closes the connection before rlock can read the alert.  So the
	   message has a hint. */
	if (t->fault.code == FAULT_NONE)
		fault_set(&t->fault, FAULT_UNAVAILABLE, 0,
		    "TLS: the connection was lost: %s%s", strerror(error),
		    t->handshake_done && !t->has_received &&
			    !t->has_certificate ?
			" (if the server requires a client certificate, use --tls-cert)" :
			"");
	errno = EPROTO;
	return -1;
}

/* Send the encrypted bytes, as many as the socket takes.  Returns 0, or -1 with errno set to EPROTO
 * and the reason in t->fault. */
static int
send_encrypted(struct tls *t, int fd)
{
	char chunk[4096];
	ssize_t n;

	while ((n = p_BIO_read(t->out, chunk, sizeof(chunk))) > 0)
		buf_put(&t->unsent, chunk, (size_t)n);
	if (t->unsent.failed)
		return note_connection_lost(t, ENOMEM);
	while (t->unsent.len > 0) {
		n = send(fd, t->unsent.data, t->unsent.len,
		    MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n == -1 && errno == EAGAIN)
			break;
		if (n == -1 && errno != EINTR)
			return note_connection_lost(t, errno);
		if (n > 0)
			buf_remove_prefix(&t->unsent, (size_t)n);
	}
	return 0;
}

/* Pass all bytes that have arrived to OpenSSL.  Returns 0, or -1 with errno set to EPROTO
 * and the reason in t->fault. */
static int
receive_encrypted(struct tls *t, int fd)
{
	char chunk[4096];
	ssize_t n;

	while (!t->ended) {
		n = recv(fd, chunk, sizeof(chunk), MSG_DONTWAIT);
		if (n == -1 && errno == EINTR)
			continue;
		if (n == -1 && errno == EAGAIN)
			return 0;
		if (n == -1)
			return note_connection_lost(t, errno);
		t->ended = n == 0;
		if (n > 0 && t->first_byte == -1)
			t->first_byte = (unsigned char)chunk[0];
		if (n > 0 && p_BIO_write(t->in, chunk, (int)n) != n)
			return note_connection_lost(t, ENOMEM);
	}
	return 0;
}

/* Continues the handshake as far as possible without blocking.  Returns 1 if it is done, 0 if the
 * caller has to call again when the socket is ready, or -1 if it has failed. */
int
tls_handshake(struct tls *t, int fd)
{
	int n;

	if (receive_encrypted(t, fd) == -1)
		return -1;
	p_ERR_clear_error();
	if ((n = p_SSL_connect(t->ssl)) != 1 &&
	    p_SSL_get_error(t->ssl, n) != ERROR_WANT_READ)
		explain_tls_failure(t, &t->fault);
	/* If the handshake has failed, this sends the reason to the server. */
	if (send_encrypted(t, fd) == -1 || t->fault.code != FAULT_NONE)
		return -1;
	if (n != 1 && t->ended)
		return fault_set(&t->fault, FAULT_UNAVAILABLE, 0,
		    "the server closed the connection during the TLS handshake (does it speak TLS on this port?)");
	t->handshake_done = n == 1;
	return t->handshake_done;
}

/*
 * Call this with the result n of SSL_read or SSL_write.  Sends any output of OpenSSL.  There can be
 * output even after an error: a TLS alert, or the reply to the server's request for new encryption
 * keys.  Returns what recv(2) or send(2) would: the number of bytes, 0 if the server has closed the
 * connection, or -1 with errno: EAGAIN if OpenSSL needs more input, or EPROTO with t->fault.
 */
static ssize_t
finish_read_or_write(struct tls *t, int fd, int n)
{
	int error = n > 0 ? 0 : p_SSL_get_error(t->ssl, n);

	if (n <= 0 && error != ERROR_WANT_READ && error != ERROR_ZERO_RETURN &&
	    t->fault.code == FAULT_NONE)
		explain_tls_failure(t, &t->fault);
	if (send_encrypted(t, fd) == -1)
		return -1;
	if (n > 0 || error == ERROR_ZERO_RETURN)
		return n > 0 ? n : 0;
	errno = error == ERROR_WANT_READ ? EAGAIN : EPROTO;
	return -1;
}

/* Works like send(2), but encrypts the data.  Bytes that the socket does not take at once wait in
 * t->unsent, and count as sent. */
ssize_t
tls_send(struct tls *t, int fd, const void *data, size_t len)
{
	if (!t->handshake_done) {
		errno = EAGAIN;
		return -1;
	}
	p_ERR_clear_error();
	return finish_read_or_write(t, fd,
	    p_SSL_write(t->ssl, data, len > INT_MAX ? INT_MAX : (int)len));
}

/* Decrypt until `data` is full or nothing is left.  If `data` is not full, the caller waits in
 * poll(2) before it reads again, and bytes left inside OpenSSL would not wake it up. */
ssize_t
tls_recv(struct tls *t, int fd, void *data, size_t cap)
{
	int n, done = 0, room = cap > INT_MAX ? INT_MAX : (int)cap;

	if (!t->handshake_done) {
		errno = EAGAIN;
		return -1;
	}
	if (receive_encrypted(t, fd) == -1)
		return -1;
	p_ERR_clear_error();
	while ((n = p_SSL_read(t->ssl, (char *)data + done, room - done)) > 0 &&
	    (done += n) < room)
		continue;
	t->has_received = t->has_received || done > 0;
	if (done == 0 && t->ended &&
	    p_SSL_get_error(t->ssl, n) == ERROR_WANT_READ)
		return 0;
	return finish_read_or_write(t, fd, done > 0 ? done : n);
}

bool
tls_wants_write(const struct tls *t)
{
	return t->unsent.len > 0;
}

const struct fault *
tls_fault(const struct tls *t)
{
	return t->fault.code != FAULT_NONE ? &t->fault : NULL;
}
