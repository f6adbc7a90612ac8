/* SPDX-License-Identifier: MIT */
#include "url/url_scheme.h"

#include <string.h>
#include <strings.h>

#include "util/password.h"

#define SCHEME_BYTES SPAN_LETTERS SPAN_DIGITS "+-."

#define WRITE_URL \
	"write redis://HOST:PORT, or rediss://HOST:PORT for TLS (man rlock-servers has the other forms)"

/* A scheme is one or more of these words, joined by '+' or '-', as in
 * rediss+sentinel or redis-socket. */
static const struct {
	const char *names;
	bool tls;
	enum endpoint_kind kind;
} scheme_words[] = {
	{ "redis valkey tcp", false, ENDPOINT_TCP },
	{ "rediss valkeys ssl tls", true, ENDPOINT_TCP },
	{ "unix socket", false, ENDPOINT_UNIX },
	{ "sentinel", false, ENDPOINT_SENTINEL },
	{ "sentinels", true, ENDPOINT_SENTINEL },
	{ "cluster", false, ENDPOINT_CLUSTER },
	{ "clusters", true, ENDPOINT_CLUSTER },
};

/* Whether text is just HOST:PORT, such as "localhost:6379", so that an error message may quote it.
 * Any other text could be or contain a password. */
static bool
is_bare_host_and_port(const char *text, size_t host_len)
{
	const char *port = text + host_len;

	if (host_len == 0 || *port++ != ':')
		return false;
	size_t digits = strspn(port, "0123456789");
	return digits > 0 && digits <= 5 && port[digits] == '\0';
}

int
url_scheme_explain_unknown(const char *text, struct fault *fault)
{
	size_t len = strspn(text, SCHEME_BYTES);

	if (*text == '\0')
		return fault_set_usage(fault, "the URL is empty; " WRITE_URL);
	if (strcasecmp(text, "local") == 0)
		return fault_set_usage(fault,
		    "'local' is not a URL; for a lock on this host, write local: with the colon");
	if (is_bare_host_and_port(text, len))
		return fault_set_usage(fault,
		    "'%s' is not a URL; write redis://%s, or rediss://%s for TLS", text, text,
		    text);

	if (text[strspn(text, SPAN_LETTERS "_ ")] == '=')
		return fault_set_usage(fault,
		    "this is an assignment; give only the URL after its '='");
	if (*text == '$')
		return fault_refuse(fault, "a variable was not expanded",
		    "this is not a URL, but begins with '$'");

	if (len == 0 || len > 30 || strncmp(text + len, "://", 3) != 0)
		return fault_set_usage(fault, "this is not a URL; " WRITE_URL);
	return fault_set_usage(fault, "unknown URL scheme %.*s://; " WRITE_URL, (int)len, text);
}

static bool
add_scheme_word(struct endpoint *ep, struct span word)
{
	for (size_t i = 0; i < sizeof(scheme_words) / sizeof(scheme_words[0]); i++) {
		if (!span_is_one_of(word, scheme_words[i].names))
			continue;
		ep->tls = ep->tls || scheme_words[i].tls;
		if (ep->kind == ENDPOINT_TCP)
			ep->kind = scheme_words[i].kind;
		return scheme_words[i].kind == ENDPOINT_TCP || scheme_words[i].kind == ep->kind;
	}
	return false;
}

bool
url_scheme_parse(const char *text, struct endpoint *ep, struct span *rest)
{
	*rest = span_from_text(text);
	ep->kind = *text == '/' ? ENDPOINT_UNIX : ENDPOINT_TCP;
	if (*text == '/')
		return !password_path_may_be_url(text);
	if (strncasecmp(text, ENDPOINT_LOCAL_SCHEME, strlen(ENDPOINT_LOCAL_SCHEME)) == 0) {
		ep->kind = ENDPOINT_LOCAL;
		*rest = span_skip(*rest, strlen(ENDPOINT_LOCAL_SCHEME));
		return true;
	}

	struct span scheme = span_until(*rest, ":", rest);
	while (add_scheme_word(ep, span_until(scheme, "+-", &scheme))) {
		if (scheme.len > 0) {
			scheme = span_skip(scheme, 1);
			continue;
		}

		if (ep->kind == ENDPOINT_UNIX && ep->tls)
			return false;
		if (span_begins_with(*rest, "://")) {
			*rest = span_skip(*rest, 3);
			return true;
		}
		*rest = span_skip(*rest, 1);
		return ep->kind == ENDPOINT_UNIX && span_begins_with(*rest, "/");
	}
	return false;
}

bool
url_scheme_is_known(const char *text)
{
	struct endpoint ep = { .tls = false };
	struct span rest;

	return strstr(text, "://") != NULL && *text != '/' && url_scheme_parse(text, &ep, &rest);
}
