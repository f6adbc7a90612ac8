/* SPDX-License-Identifier: MIT */
#include "url/endpoint.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "util/buf.h"
#include "util/password.h"
#include "util/text.h"

#define UNIX "unix://"

/* RFC 1035, section 2.3.4; the name is counted without a final dot. */
#define DNS_NAME_MAX 253
#define DNS_LABEL_MAX 63

static bool
exceeds_name_max(const char *host)
{
	return strlen(host) > DNS_NAME_MAX && strcmp(host + DNS_NAME_MAX, ".") != 0;
}

static void
append_host_and_port(struct buf *out, const char *host, int port)
{
	bool ipv6 = strchr(host, ':') != NULL;

	/* Cut a name that is longer than DNS allows: it would leave no room for the rest of a
	 * message. */
	if (exceeds_name_max(host))
		buf_printf(out, "%.40s...:%d", host, port);
	else
		buf_printf(out, ipv6 ? "[%s]:%d" : "%s:%d", host, port);
}

/* Appends text, and writes each byte that is in `special` as %XX.  With such a byte unescaped, the
 * URL would name another server. */
static void
append_escaped(struct buf *out, const char *text, const char *special)
{
	for (; *text != '\0'; text++)
		buf_printf(out, strchr(special, *text) != NULL ? "%%%02X" : "%c", *text);
}

static void
append_display_name(struct buf *out, const struct endpoint *ep)
{
	if (ep->kind == ENDPOINT_LOCAL || ep->kind == ENDPOINT_UNIX) {
		buf_puts(out, ep->kind == ENDPOINT_LOCAL ? ENDPOINT_LOCAL_SCHEME : UNIX);
		append_escaped(out, ep->path == NULL ? "" : ep->path, "%?");
		if (ep->db > 0)
			buf_printf(out, "?db=%d", ep->db);
		return;
	}

	if (ep->kind == ENDPOINT_SENTINEL)
		buf_puts(out, "sentinel");
	else if (ep->kind == ENDPOINT_CLUSTER)
		buf_puts(out, "cluster");
	else
		buf_puts(out, "redis");
	buf_puts(out, ep->tls ? "s://" : "://");

	if (ep->kind == ENDPOINT_TCP)
		append_host_and_port(out, ep->host, ep->port);
	for (int i = 0; i < ep->host_count; i++) {
		buf_puts(out, i > 0 ? "," : "");
		append_host_and_port(out, ep->hosts[i].host, ep->hosts[i].port);
	}

	if (ep->kind == ENDPOINT_SENTINEL) {
		buf_puts(out, "/");
		append_escaped(out, ep->name, "%?/");
	}
	if (ep->db > 0)
		buf_printf(out, "/%d", ep->db);
}

int
endpoint_complete(struct endpoint *ep, struct fault *fault)
{
	struct buf out = { 0 };

	if ((ep->shared = calloc(1, sizeof(*ep->shared))) == NULL)
		return fault_set_no_memory(fault);

	append_display_name(&out, ep);
	if ((ep->display_name = buf_to_string(&out)) == NULL) {
		buf_free(&out);
		return fault_set_no_memory(fault);
	}

	password_hide_in_path(ep->display_name + (ep->kind == ENDPOINT_UNIX ? strlen(UNIX) : 0));
	return 0;
}

void
endpoint_free(struct endpoint *ep)
{
	text_free_secret(ep->password);
	text_free_secret(ep->sentinel_password);
	text_free_secret(ep->user);

	free(ep->sentinel_user);
	free(ep->sentinel_password_file);
	free(ep->url_tls.cacert);
	free(ep->url_tls.cert);
	free(ep->url_tls.key);
	free(ep->name);
	for (int i = 0; i < ep->host_count; i++)
		free(ep->hosts[i].host);
	free(ep->host);
	free(ep->path);
	free(ep->display_name);
	free(ep->shared);

	memset(ep, 0, sizeof(*ep));
}

bool
endpoint_is_same(const struct endpoint *a, const struct endpoint *b)
{
	for (int i = 0; i < ENDPOINT_HOSTS_MAX; i++)
		if (!text_is_same(a->hosts[i].host, b->hosts[i].host))
			return false;

	/* Comparing display_name covers the scheme and the ports.  But display_name may cut a host
	 * name, or hide what looks like a password, so compare the other fields, too. */
	return text_is_same(a->display_name, b->display_name) && text_is_same(a->host, b->host) &&
	    text_is_same(a->path, b->path) && text_is_same(a->name, b->name) && a->db == b->db;
}

bool
endpoint_is_serverless(const struct endpoint *ep)
{
	return ep->kind == ENDPOINT_LOCAL || ep->kind == ENDPOINT_NONE;
}

const char *
endpoint_advice_about_tls(const struct endpoint *ep)
{
	if (ep->tls || ep->shared->has_answered)
		return NULL;
	if (ep->kind == ENDPOINT_CLUSTER)
		return "if it expects TLS, use clusters://";
	if (ep->kind == ENDPOINT_SENTINEL)
		return "if it expects TLS, use sentinels://";
	return ep->kind == ENDPOINT_TCP ? "if it expects TLS, use rediss://" : NULL;
}

const char *
endpoint_advice_about_sentinels(const struct endpoint *ep)
{
	if (ep->tls)
		return "write one URL for all Sentinels: sentinels://HOST:PORT,HOST:PORT/NAME";
	return "write one URL for all Sentinels: sentinel://HOST:PORT,HOST:PORT/NAME";
}

void
endpoint_explain_long_host(const char *host, struct fault *fault)
{
	bool is_too_long = exceeds_name_max(host);
	size_t len = strlen(host), label_len;

	for (size_t at = 0; at < len && !is_too_long; at += label_len + 1) {
		label_len = strcspn(host + at, ".");
		is_too_long = label_len > DNS_LABEL_MAX;
	}
	if (!is_too_long || fault == NULL)
		return;

	fault_set(fault, fault->code, 0,
	    "the host name is too long: DNS allows %d characters, and %d between two dots",
	    DNS_NAME_MAX, DNS_LABEL_MAX);
	fault->saved_errno = ENAMETOOLONG;
}
