/* SPDX-License-Identifier: MIT */
/*
 * tls: OpenSSL reads from memory and writes to memory (BIOs), and this file
 * moves the encrypted bytes to and from the socket.  As OpenSSL never touches
 * the socket, it cannot raise SIGPIPE.
 */
#include "net/tls.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "util/buf.h"
#include "util/password.h"
#include "net/tls_api.h"
#include "net/tls_file.h"
#include "net/tls_identity.h"
#include "net/tls_trust.h"

/* Once OpenSSL has this many encrypted bytes to read, the rest stays in the socket, so that a
 * server that never stops sending can neither fill the memory nor hold up the loop. */
#define RECEIVED_MAX 65536

struct tls {
	char server[300]; /* "<HOST:PORT>": this server's entry in shared.proven */
	SSL *ssl;
	BIO *in, *out;		 /* encrypted bytes from and to the server */
	struct buf names;	 /* accepted names for the certificate, each followed by a NUL */
	struct buf unsent;	 /* encrypted bytes that the socket has not taken */
	int first_byte;		 /* the first byte that the server has sent, or -1 */
	int verdict;		 /* X509_V_OK, or why the server's certificate is not trusted */
	int alert;		 /* the first fatal alert of either side, or -1 */
	bool server_has_alerted; /* that alert came from the server */
	bool wants_certificate;	 /* the server has asked for a client certificate */
	bool has_spoken_last;	 /* rlock has sent the last message of the handshake */
	bool handshake_done;
	bool has_received;  /* the server has sent data after the handshake */
	bool ended;	    /* the server has closed the connection */
	int error;	    /* the errno value with which the connection broke, or 0 */
	struct fault fault; /* why TLS has failed; FAULT_NONE if it has not */
};

/* What all connections of this process share. */
static struct shared {
	bool has_files;
	struct tls_file cacert, cert, key;
	struct tls_identity identity;
	struct tls_trust trust;
	bool insecure;
	SSL_CTX *ctx;
	struct fault fault; /* why tls_prepare has failed */
	struct buf proven;  /* the servers that have sent data over TLS */
} shared;

/* --- once for a process --------------------------------------------------- */

const char *
tls_library(struct fault *fault)
{
	if (tls_api_load(fault) == -1)
		return NULL;
	return ossl.OpenSSL_version(OPENSSL_VERSION);
}

/* A pipe can be read only once, even if two options name it. */
static void
read_or_copy(struct tls_file *f, const char *option, const char *path)
{
	const struct tls_file *other = &shared.cert;

	if (path == NULL || other->path == NULL || strcmp(path, other->path) != 0) {
		tls_file_read(f, option, path);
		return;
	}

	*f = (struct tls_file) { .option = option, .path = path, .error = other->error };
	if (other->text.len > 0)
		buf_put(&f->text, other->text.data, other->text.len);
}

void
tls_read_files(const struct tls_options *o)
{
	const char *cert = o->cert_source != NULL ? o->cert_source : "option --tls-cert";
	const char *key = o->key_source != NULL ? o->key_source : "option --tls-key";
	const char *cacert = o->cacert_source != NULL ? o->cacert_source : "option --tls-cacert";

	if (shared.has_files)
		return;
	shared.has_files = true;

	tls_file_read(&shared.cert, cert, o->cert);
	read_or_copy(&shared.key, key, o->key);
	read_or_copy(&shared.cacert, cacert, o->cacert);
}

static int
load_identity(struct fault *fault)
{
	const struct tls_file *key = shared.key.path != NULL ? &shared.key : &shared.cert;

	if (shared.cert.path == NULL)
		return 0;
	return tls_identity_load(&shared.identity, shared.ctx, &shared.cert, key, fault);
}

static int
check_certificate(X509_STORE_CTX *peer, void *)
{
	SSL *ssl = ossl.X509_STORE_CTX_get_ex_data(peer, ossl.SSL_get_ex_data_X509_STORE_CTX_idx());
	struct tls *t = ossl.SSL_get_ex_data(ssl, 0);

	if (!shared.insecure)
		t->verdict = tls_trust_check(&shared.trust, peer, &t->names);

	/* The search for a CA may have left errors in OpenSSL's queue.  SSL_get_error would take
	 * them for a failure of the handshake. */
	ossl.ERR_clear_error();
	ossl.X509_STORE_CTX_set_error(peer, t->verdict);
	return t->verdict == X509_V_OK;
}

static SSL_CTX *
new_context(void)
{
	/* To free all of OpenSSL's memory at the exit would only take time. */
	uint64_t options = OPENSSL_INIT_NO_ATEXIT;

	/* The static binary has its own OpenSSL.  The system's openssl.cnf is for another one, and
	 * may name modules that a static binary cannot load. */
	if (TLS_IS_STATIC)
		options |= OPENSSL_INIT_NO_LOAD_CONFIG;
	if (ossl.OPENSSL_init_ssl(options, NULL) != 1)
		return NULL;

	SSL_CTX *ctx = ossl.SSL_CTX_new(ossl.TLS_client_method());
	if (ctx == NULL)
		return NULL;

	/* The system's settings may already demand a later version. */
	if (ossl.SSL_CTX_ctrl(ctx, SSL_CTRL_GET_MIN_PROTO_VERSION, 0, NULL) < TLS1_2_VERSION)
		(void)ossl.SSL_CTX_ctrl(ctx, SSL_CTRL_SET_MIN_PROTO_VERSION, TLS1_2_VERSION, NULL);
	ossl.SSL_CTX_set_verify(ctx, SSL_VERIFY_PEER, NULL);
	ossl.SSL_CTX_set_cert_verify_callback(ctx, check_certificate, NULL);
	return ctx;
}

static int
prepare(const struct tls_options *o, struct fault *fault)
{
	tls_read_files(o);
	shared.insecure = o->insecure != 0;

	if (tls_api_load(fault) == -1)
		return -1;
	if ((shared.ctx = new_context()) == NULL)
		return fault_set(fault, FAULT_SETUP, 0, "TLS: cannot set up OpenSSL: %s",
		    tls_api_error());

	if (tls_trust_init(&shared.trust, &shared.cacert, fault) == -1)
		return -1;
	shared.trust.has_servername = o->servername != NULL;
	return load_identity(fault);
}

int
tls_prepare(const struct tls_options *o, struct fault *fault)
{
	if (shared.ctx == NULL && shared.fault.code == FAULT_NONE)
		(void)prepare(o, &shared.fault);
	if (shared.fault.code == FAULT_NONE)
		return 0;
	*fault = shared.fault;
	return -1;
}

/* --- a new connection ----------------------------------------------------- */

/* Neither the final dot of a name nor the zone of an IPv6 address is part of
 * what a certificate is for. */
static void
add_name(struct buf *names, const char *host)
{
	size_t len = strcspn(host, "%");

	if (len > 0 && host[len - 1] == '.')
		len--;
	buf_put(names, host, len);
	buf_put(names, "", 1);
}

/* A server may have several certificates, so tell it the first name that is not
 * an address (SNI).  Returns 0 or -1. */
static int
announce_name(struct tls *t)
{
	char *name = t->names.data, *end = name + t->names.len;

	while (name < end && (name[0] == '\0' || tls_trust_is_address(name)))
		name += strlen(name) + 1;

	if (name < end &&
	    ossl.SSL_ctrl(t->ssl, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name) !=
		1)
		return -1;
	return 0;
}

/* OpenSSL calls this for each message of TLS itself, sent or received. */
static void
note_message(int is_sent, int, int type, const void *data, size_t len, SSL *ssl, void *)
{
	struct tls *t = ossl.SSL_get_ex_data(ssl, 0);
	const unsigned char *bytes = data;

	if (type == SSL3_RT_HANDSHAKE && len > 0) {
		t->has_spoken_last = is_sent;
		if (!is_sent && bytes[0] == SSL3_MT_CERTIFICATE_REQUEST)
			t->wants_certificate = true;
	} else if (type == SSL3_RT_ALERT && len == 2 && bytes[0] == SSL3_AL_FATAL &&
	    t->alert == -1) {
		t->alert = bytes[1];
		t->server_has_alerted = !is_sent;
	}
}

static int
create_ssl(struct tls *t)
{
	if ((t->ssl = ossl.SSL_new(shared.ctx)) == NULL)
		return -1;
	if ((t->in = ossl.BIO_new(ossl.BIO_s_mem())) == NULL)
		return -1;
	if ((t->out = ossl.BIO_new(ossl.BIO_s_mem())) == NULL) {
		ossl.BIO_free(t->in);
		return -1;
	}

	ossl.SSL_set_bio(t->ssl, t->in, t->out);
	ossl.SSL_set_msg_callback(t->ssl, note_message);
	if (ossl.SSL_set_ex_data(t->ssl, 0, t) != 1 ||
	    tls_identity_use(&shared.identity, t->ssl) == -1)
		return -1;
	return announce_name(t);
}

struct tls *
tls_new(const struct tls_options *o, const struct endpoint *server, struct fault *fault)
{
	if (tls_prepare(o, fault) == -1)
		return NULL;

	bool renewed = tls_file_reread(&shared.cert);
	if (tls_file_reread(&shared.key) || renewed)
		(void)load_identity(NULL);

	struct tls *t = calloc(1, sizeof(*t));
	if (t == NULL) {
		fault_set_no_memory(fault);
		return NULL;
	}
	t->first_byte = t->alert = -1;
	snprintf(t->server, sizeof(t->server), "<%s:%d>", server->host, server->port);

	/* Sentinels and clusters often announce addresses, although the
	 * certificate is only for the name that the user was given. */
	add_name(&t->names, o->servername != NULL ? o->servername : server->host);
	for (int i = 0; o->servername == NULL && i < server->host_count; i++)
		add_name(&t->names, server->hosts[i].host);

	ossl.ERR_clear_error();
	if (t->names.failed)
		fault_set_no_memory(fault);
	else if (create_ssl(t) == -1) {
		fault_set(fault, FAULT_SYSTEM, 0, "TLS: %s", tls_api_error());
		endpoint_explain_long_host(server->host, fault);
	} else
		return t;
	tls_delete(t);
	return NULL;
}

void
tls_delete(struct tls *t)
{
	if (t == NULL)
		return;

	ossl.SSL_free(t->ssl);
	buf_free(&t->names);
	buf_free(&t->unsent);
	free(t);
}

/* --- why it has failed ---------------------------------------------------- */

/* Has any connection of this process to this server worked? */
static bool
has_worked(const struct tls *t)
{
	return shared.proven.len > 0 &&
	    memmem(shared.proven.data, shared.proven.len, t->server, strlen(t->server)) != NULL;
}

static void
fail_for_server_certificate(struct tls *t)
{
	fault_set(&t->fault, FAULT_SETUP, 0, "TLS: the server's certificate cannot be trusted: %s",
	    ossl.X509_verify_cert_error_string(t->verdict));

	switch (t->verdict) {
	case X509_V_ERR_HOSTNAME_MISMATCH:
	case X509_V_ERR_IP_ADDRESS_MISMATCH:
		if (shared.trust.has_servername)
			fault_advise(&t->fault,
			    "it is for another name, not for '%.100s' from --tls-servername",
			    PASSWORD_SAFE(t->names.data));
		else
			fault_advise(&t->fault,
			    "it is for another name, not the one in the URL; use --tls-servername to give the expected name");
		break;
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
		fault_advise(&t->fault, "use --tls-cacert FILE to trust another CA");
		break;
	default:
		break;
	}
}

/* Does this alert say that one side does not accept the other?  The remaining
 * ones are about damaged bytes, or trouble inside the server. */
static bool
is_refusal(int alert)
{
	switch (alert) {
	case SSL_AD_HANDSHAKE_FAILURE:
	case SSL_AD_BAD_CERTIFICATE:
	case SSL_AD_UNSUPPORTED_CERTIFICATE:
	case SSL_AD_CERTIFICATE_REVOKED:
	case SSL_AD_CERTIFICATE_EXPIRED:
	case SSL_AD_CERTIFICATE_UNKNOWN:
	case SSL_AD_ILLEGAL_PARAMETER:
	case SSL_AD_UNKNOWN_CA:
	case SSL_AD_ACCESS_DENIED:
	case SSL_AD_DECRYPT_ERROR:
	case SSL_AD_PROTOCOL_VERSION:
	case SSL_AD_INSUFFICIENT_SECURITY:
	case SSL_AD_MISSING_EXTENSION:
	case SSL_AD_UNRECOGNIZED_NAME:
	case SSL_AD_CERTIFICATE_REQUIRED:
	case SSL_AD_NO_APPLICATION_PROTOCOL:
		return true;
	default:
		return false;
	}
}

void
tls_fail_as_plain(struct tls *t)
{
	fault_set_advised(&t->fault, FAULT_SETUP,
	    "without TLS, use redis://, sentinel:// or cluster://",
	    "the server does not speak TLS on this port");
}

/* The server has asked for a client certificate, and then ended the connection.  `how` describes
 * that end, for the message. */
static void
fail_for_client_certificate(struct tls *t, const char *how)
{
	if (shared.identity.cert == NULL)
		fault_set_advised(&t->fault, FAULT_SETUP, "use --tls-cert and --tls-key",
		    "TLS: the server requires a client certificate: %s", how);
	else
		fault_set(&t->fault, FAULT_SETUP, 0,
		    "TLS: the server has refused the certificate of --tls-cert: %s", how);
}

/* Set t->fault after a function of OpenSSL has failed. */
static void
explain_openssl_error(struct tls *t)
{
	/* With TLS 1.3, a server refuses a client only after the client has
	 * finished its handshake. */
	bool refused = !t->has_received && is_refusal(t->alert);

	if (t->first_byte == -1)
		fault_set(&t->fault, FAULT_SETUP, 0,
		    "TLS: OpenSSL's configuration does not allow any connection: %s",
		    tls_api_error());
	else if (t->first_byte != SSL3_RT_HANDSHAKE && t->first_byte != SSL3_RT_ALERT)
		tls_fail_as_plain(t);
	else if (t->verdict != X509_V_OK)
		fail_for_server_certificate(t);
	else if (refused && t->server_has_alerted && t->wants_certificate)
		fail_for_client_certificate(t, tls_api_error());
	else
		fault_set(&t->fault, refused ? FAULT_SETUP : FAULT_UNAVAILABLE, 0, "TLS: %s",
		    tls_api_error());
}

/* Set t->fault after the connection has ended without an alert. */
static void
explain_end(struct tls *t)
{
	/* Some servers refuse a client that has no certificate by just closing the connection, and
	 * a proxy may drop the server's alert.  But if rlock has a certificate, an outage is the
	 * more likely cause. */
	if (t->wants_certificate && t->has_spoken_last && shared.identity.cert == NULL &&
	    !has_worked(t))
		fail_for_client_certificate(t, "it closed the connection");
	else if (t->error != 0)
		fault_set(&t->fault, FAULT_UNAVAILABLE, t->error, "TLS: the connection was lost");
	else
		fault_set(&t->fault, FAULT_UNAVAILABLE, 0, "the server closed the connection%s",
		    t->handshake_done ? "" : " during the TLS handshake");

	/* A server that has reached maxclients closes the connection without sending anything, so
	 * rlock cannot tell it from a proxy whose server is down. */
	if (t->fault.code == FAULT_UNAVAILABLE && t->first_byte == -1)
		fault_advise(&t->fault, "has it reached maxclients%s",
		    tls_is_unproven(t) ? "? does it speak TLS on this port?" : "?");
}

/* --- moving bytes --------------------------------------------------------- */

/* Send the encrypted bytes, as many as the socket takes.  May set t->error. */
static void
send_encrypted(struct tls *t, int fd)
{
	char chunk[4096];
	ssize_t n;

	while ((n = ossl.BIO_read(t->out, chunk, sizeof(chunk))) > 0)
		buf_put(&t->unsent, chunk, (size_t)n);
	if (t->unsent.failed)
		t->error = ENOMEM;

	while (t->unsent.len > 0 && t->error == 0) {
		n = send(fd, t->unsent.data, t->unsent.len, MSG_DONTWAIT | MSG_NOSIGNAL);
		if (n == -1 && errno == EAGAIN)
			break;
		if (n == -1 && errno != EINTR)
			t->error = errno;
		if (n > 0)
			buf_remove_prefix(&t->unsent, (size_t)n);
	}
}

/* Pass the bytes that have arrived to OpenSSL.  May set t->ended and t->error.
 * What came before an error still counts: it may be an alert that says why. */
static void
receive_encrypted(struct tls *t, int fd)
{
	char chunk[4096];

	while (!t->ended && ossl.BIO_ctrl_pending(t->in) < RECEIVED_MAX) {
		ssize_t n = recv(fd, chunk, sizeof(chunk), MSG_DONTWAIT);
		if (n == -1 && errno == EINTR)
			continue;
		if (n == -1 && errno == EAGAIN)
			return;

		if (n > 0 && t->first_byte == -1)
			t->first_byte = (unsigned char)chunk[0];
		if (n > 0 && ossl.BIO_write(t->in, chunk, (int)n) == n)
			continue;

		t->ended = true;
		if (n != 0)
			t->error = n == -1 ? errno : ENOMEM;
	}
}

/*
 * Call this with the result n of SSL_connect, SSL_read or SSL_write.  Sends any
 * output of OpenSSL.  There can be output even after an error: an alert, or the
 * reply to the server's request for new keys.  Returns n if it is positive, or
 * -1 with errno: EAGAIN if OpenSSL needs more input, or EPROTO with t->fault.
 */
static int
finish_call(struct tls *t, int fd, int n)
{
	int error = n > 0 ? SSL_ERROR_NONE : ossl.SSL_get_error(t->ssl, n);
	bool starved = error == SSL_ERROR_WANT_READ;

	if (n <= 0 && t->fault.code == FAULT_NONE) {
		if (error == SSL_ERROR_ZERO_RETURN || (starved && (t->ended || t->error != 0)))
			explain_end(t);
		else if (!starved)
			explain_openssl_error(t);
	}

	send_encrypted(t, fd);
	if (n > 0)
		return n;
	errno = t->fault.code == FAULT_NONE ? EAGAIN : EPROTO;
	return -1;
}

int
tls_handshake(struct tls *t, int fd)
{
	receive_encrypted(t, fd);
	ossl.ERR_clear_error();
	t->handshake_done = finish_call(t, fd, ossl.SSL_connect(t->ssl)) == 1;
	return t->fault.code != FAULT_NONE ? -1 : t->handshake_done;
}

ssize_t
tls_send(struct tls *t, int fd, const void *data, size_t len)
{
	if (!t->handshake_done) {
		errno = EAGAIN;
		return -1;
	}

	ossl.ERR_clear_error();
	return finish_call(t, fd, ossl.SSL_write(t->ssl, data, (int)MIN(len, INT_MAX)));
}

ssize_t
tls_recv(struct tls *t, int fd, void *data, size_t cap)
{
	int n, done = 0, room = (int)MIN(cap, INT_MAX);

	if (!t->handshake_done) {
		errno = EAGAIN;
		return -1;
	}

	receive_encrypted(t, fd);
	ossl.ERR_clear_error();

	/* Decrypt until `data` is full or nothing is left.  If `data` is not full, the caller waits
	 * in poll(2) before it reads again, and bytes left inside OpenSSL would not wake it up. */
	do {
		n = ossl.SSL_read(t->ssl, (char *)data + done, room - done);
		if (n > 0)
			done += n;
	} while (n > 0 && done < room);

	if (done > 0 && !t->has_received && !has_worked(t))
		buf_puts(&shared.proven, t->server);
	t->has_received = t->has_received || done > 0;
	return finish_call(t, fd, done > 0 ? done : n);
}

bool
tls_wants_write(const struct tls *t)
{
	return t->unsent.len > 0;
}

bool
tls_is_unproven(const struct tls *t)
{
	return t->first_byte == -1 && !has_worked(t);
}

const struct fault *
tls_fault(const struct tls *t)
{
	return t->fault.code != FAULT_NONE ? &t->fault : NULL;
}
