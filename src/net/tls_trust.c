/* SPDX-License-Identifier: MIT */
/*
 * tls_trust: OpenSSL would parse every certificate of a bundle, which takes
 * ten times as long as a handshake.  So this file looks only at their subjects,
 * and gives OpenSSL the few certificates that can be in the server's chain.
 * Whether they make a valid chain is for OpenSSL to decide.
 */
#include "net/tls_trust.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#if OPENSSL_VERSION_NUMBER >= 0x40000000L
#define CONST_SINCE_4 const
#else
#define CONST_SINCE_4
#endif

/* A certificate of the bundle. */
struct tls_authority {
	struct tls_authority *next;
	X509_NAME *subject;
	bool has_settings; /* it says what it is trusted or distrusted for */
	long len;
	unsigned char der[];
};

/* --- the bundle ----------------------------------------------------------- */

static void
free_list(struct tls_authority *a)
{
	struct tls_authority *next;

	for (; a != NULL; a = next) {
		next = a->next;
		ossl.X509_NAME_free(a->subject);
		free(a);
	}
}

/* Move *p past the header of a DER value, and return the length of its
 * contents, or -1. */
static long
enter_value(const unsigned char **p, const unsigned char *end)
{
	int tag, class;
	long len;

	if (ossl.ASN1_get_object(p, &len, &tag, &class, end - *p) & 0x80)
		return -1;
	return len;
}

/* A certificate is a sequence that begins with a sequence of these: version
 * (optional), serial number, algorithm, issuer, validity, subject (RFC 5280). */
static X509_NAME *
parse_subject(const unsigned char *p, const unsigned char *end)
{
	const unsigned char version = V_ASN1_CONTEXT_SPECIFIC | V_ASN1_CONSTRUCTED;
	long len;
	int n;

	for (n = 2; n > 0; n--)
		if (enter_value(&p, end) == -1 || p == end)
			return NULL;

	for (n = *p == version ? 5 : 4; n > 0; n--) {
		if ((len = enter_value(&p, end)) == -1)
			return NULL;
		p += len;
	}

	return ossl.d2i_X509_NAME(NULL, &p, end - p);
}

/* If this block of PEM is a certificate, put it at *tail.  Returns the new end
 * of the list, or NULL if that has failed. */
static struct tls_authority **
append_block(struct tls_authority **tail, const char *label, const unsigned char *der, long len)
{
	bool has_settings = strcmp(label, PEM_STRING_X509_TRUSTED) == 0;
	struct tls_authority *a;

	if (!has_settings && strcmp(label, PEM_STRING_X509) != 0 &&
	    strcmp(label, PEM_STRING_X509_OLD) != 0)
		return tail;

	a = calloc(1, sizeof(*a) + len);
	*tail = a;
	if (a == NULL)
		return NULL;

	memcpy(a->der, der, len);
	a->len = len;
	a->has_settings = has_settings;
	a->subject = parse_subject(der, der + len);
	return a->subject == NULL ? NULL : &a->next;
}

/* Make t->list from the text of the bundle.  Returns NULL, or what is wrong
 * with that text. */
static const char *
list_authorities(struct tls_trust *t)
{
	const struct buf *text = &t->bundle.text;
	BIO *bio = ossl.BIO_new_mem_buf(text->data, (int)text->len);
	struct tls_authority *list = NULL, **tail = &list;
	char *label, *header;
	unsigned char *der;
	long len;

	t->is_listed = true;
	while (bio != NULL && tail != NULL &&
	    ossl.PEM_read_bio(bio, &label, &header, &der, &len) == 1) {
		tail = append_block(tail, label, der, len);
		ossl.CRYPTO_free(label, __FILE__, __LINE__);
		ossl.CRYPTO_free(header, __FILE__, __LINE__);
		ossl.CRYPTO_free(der, __FILE__, __LINE__);
	}
	ossl.BIO_free(bio);

	if (tail == NULL || !tls_api_pem_has_ended()) {
		free_list(list);
		return "a certificate in it is damaged";
	}
	if (list == NULL && tls_file_contains(&t->bundle, "PRIVATE KEY-----"))
		return "it contains a private key, but no certificate";
	if (list == NULL)
		return "it contains no certificate";

	free_list(t->list);
	t->list = list;
	return NULL;
}

/* OpenSSL knows only where the distribution that has built it keeps the
 * bundle. */
static const char *
system_bundle(void)
{
	static const char *const usual[] = {
		"/etc/ssl/certs/ca-certificates.crt",		     /* Debian, Alpine, Arch */
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* Red Hat */
		"/etc/pki/tls/certs/ca-bundle.crt",		     /* older Red Hat */
		"/etc/ssl/ca-bundle.pem",			     /* SUSE */
		"/etc/ssl/cert.pem", NULL
	};
	const char *path = getenv("SSL_CERT_FILE");
	int i;

	if (path != NULL)
		return path;

	for (i = 0; TLS_IS_STATIC && usual[i] != NULL; i++) {
		path = usual[i];
		if (access(path, R_OK) == 0)
			return path;
	}
	return ossl.X509_get_default_cert_file();
}

int
tls_trust_init(struct tls_trust *t, const struct tls_file *cacert, struct fault *fault)
{
	const char *why;

	*t = (struct tls_trust) { .bundle = *cacert, .is_system = cacert->path == NULL };
	if (t->is_system) {
		/* A system may have only the directory, so ignore errors. */
		tls_file_read(&t->bundle, NULL, system_bundle());
		return 0;
	}

	if (tls_file_check(&t->bundle, fault) == -1)
		return -1;
	if ((why = list_authorities(t)) != NULL)
		return tls_file_fault(&t->bundle, why, NULL, fault);
	return 0;
}

/* --- the store of one check ----------------------------------------------- */

/* OpenSSL calls this to find the authority that has issued cert.  Put those of
 * the bundle that have the right name into the store, and let it choose. */
static int
find_issuer(X509 **issuer, X509_STORE_CTX *ctx, CONST_SINCE_4 X509 *cert)
{
	const struct tls_trust *t = ossl.X509_STORE_CTX_get_ex_data(ctx, 0);
	const X509_NAME *name = ossl.X509_get_issuer_name(cert);
	const struct tls_authority *a;
	const unsigned char *der;
	X509 *found;

	for (a = t->list; a != NULL; a = a->next) {
		if (ossl.X509_NAME_cmp(a->subject, name) != 0)
			continue;

		der = a->der;
		if (a->has_settings)
			found = ossl.d2i_X509_AUX(NULL, &der, a->len);
		else
			found = ossl.d2i_X509(NULL, &der, a->len);
		if (found != NULL)
			(void)ossl.X509_STORE_add_cert(ossl.X509_STORE_CTX_get0_store(ctx), found);
		ossl.X509_free(found);
	}

	return ossl.X509_STORE_CTX_get1_issuer(issuer, ctx, cert);
}

static void
add_bundle(struct tls_trust *t, X509_STORE *store)
{
	if (!t->is_listed)
		(void)list_authorities(t);
	ossl.X509_STORE_set_get_issuer(store, find_issuer);
}

static void
add_lookup(X509_STORE *store, X509_LOOKUP_METHOD *method, int command, const char *path, long arg)
{
	X509_LOOKUP *lookup = ossl.X509_STORE_add_lookup(store, method);

	if (lookup != NULL)
		(void)ossl.X509_LOOKUP_ctrl(lookup, command, path, arg, NULL);
}

/* What X509_STORE_set_default_paths adds besides the bundle. */
static void
add_system_directory(X509_STORE *store)
{
	if (TLS_IS_STATIC && getenv("SSL_CERT_DIR") == NULL) {
		add_lookup(store, ossl.X509_LOOKUP_hash_dir(), X509_L_ADD_DIR, "/etc/ssl/certs",
		    X509_FILETYPE_PEM);
		return;
	}

	add_lookup(store, ossl.X509_LOOKUP_hash_dir(), X509_L_ADD_DIR, NULL, X509_FILETYPE_DEFAULT);
#if OPENSSL_VERSION_NUMBER >= 0x30000000L
	add_lookup(store, ossl.X509_LOOKUP_store(), X509_L_ADD_STORE, NULL, 0);
#endif
}

/* --- the check ------------------------------------------------------------ */

bool
tls_trust_is_address(const char *name)
{
	struct in6_addr address;

	return inet_pton(AF_INET, name, &address) == 1 || inet_pton(AF_INET6, name, &address) == 1;
}

/* X509_verify_cert can use a context only once, so this works on a copy. */
static int
verify(struct tls_trust *t, X509_STORE *store, X509_STORE_CTX *peer, const char *name,
    bool is_address)
{
	X509_STORE_CTX *ctx = ossl.X509_STORE_CTX_new();
	int verdict = X509_V_ERR_OUT_OF_MEM;
	X509_VERIFY_PARAM *param;
	bool has_name;

	if (ctx == NULL ||
	    ossl.X509_STORE_CTX_init(ctx, store, ossl.X509_STORE_CTX_get0_cert(peer),
		ossl.X509_STORE_CTX_get0_untrusted(peer)) != 1 ||
	    ossl.X509_STORE_CTX_set_ex_data(ctx, 0, t) != 1)
		goto out;

	/* These say that the certificate has to be a server's, and how strong
	 * its keys have to be. */
	param = ossl.X509_STORE_CTX_get0_param(ctx);
	if (ossl.X509_VERIFY_PARAM_set1(param, ossl.X509_STORE_CTX_get0_param(peer)) != 1)
		goto out;
	ossl.X509_VERIFY_PARAM_set_hostflags(param, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);

	/* OpenSSL would take an empty name to mean that any name will do. */
	if (name[0] == '\0')
		has_name = false;
	else if (is_address)
		has_name = ossl.X509_VERIFY_PARAM_set1_ip_asc(param, name) == 1;
	else
		has_name = ossl.X509_VERIFY_PARAM_set1_host(param, name, 0) == 1;

	if (!has_name)
		verdict = X509_V_ERR_HOSTNAME_MISMATCH;
	else if (ossl.X509_verify_cert(ctx) == 1)
		verdict = X509_V_OK;
	else if ((verdict = ossl.X509_STORE_CTX_get_error(ctx)) == X509_V_OK)
		verdict = X509_V_ERR_UNSPECIFIED;

out:
	ossl.X509_STORE_CTX_free(ctx);
	return verdict;
}

static int
check(struct tls_trust *t, bool with_bundle, X509_STORE_CTX *peer, const struct buf *names)
{
	X509_STORE *store = ossl.X509_STORE_new();
	int verdict = X509_V_ERR_HOSTNAME_MISMATCH;
	size_t at;

	if (store == NULL)
		return X509_V_ERR_OUT_OF_MEM;
	if (with_bundle)
		add_bundle(t, store);
	if (t->is_system)
		add_system_directory(store);

	for (at = 0; at < names->len &&
	     (verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH);
	     at += strlen(names->data + at) + 1)
		verdict = verify(t, store, peer, names->data + at,
		    tls_trust_is_address(names->data + at));
	if (verdict == X509_V_ERR_IP_ADDRESS_MISMATCH && t->has_servername)
		verdict = verify(t, store, peer, names->data, false);

	ossl.X509_STORE_free(store);
	return verdict;
}

int
tls_trust_check(struct tls_trust *t, X509_STORE_CTX *peer, const struct buf *names)
{
	if (tls_file_reread(&t->bundle))
		t->is_listed = false;

	/* The directory alone is the fastest way.  But a bundle with settings
	 * can distrust an authority that is in the directory. */
	if (t->is_system && !tls_file_contains(&t->bundle, PEM_STRING_X509_TRUSTED) &&
	    check(t, false, peer, names) == X509_V_OK)
		return X509_V_OK;
	return check(t, true, peer, names);
}
