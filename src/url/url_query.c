/* SPDX-License-Identifier: MIT */
#include "url/url_query.h"

#include <stdlib.h>

#include "util/parse.h"
#include "url/url_part.h"

/* The name of a parameter that turns TLS off, of one that needs TLS, and of one that turns off the
 * check of the host name; each is empty if the URL has none.  The names are kept because conflicts
 * can be found only after the last parameter. */
struct tls_wishes {
	struct span off, needs_tls, any_host;
};

/* Takes the next NAME=VALUE from a query, which begins with '?' or '&'. */
static struct span
next_parameter(struct span *query, struct span *value)
{
	struct span name = span_until(span_until(span_skip(*query, 1), "&", query), "=", value);
	*value = span_skip(*value, 1);
	return name;
}

bool
url_query_has(struct span query, enum url_parameter wanted)
{
	struct span value;

	while (query.len > 0)
		if (url_parameter_find(next_parameter(&query, &value)) == wanted)
			return true;
	return false;
}

static int
refuse_parameter(struct span name, const char *why, const char *advice, struct fault *fault)
{
	return fault_refuse(fault, advice, "the URL's parameter '%.*s' %s", (int)name.len, name.at,
	    why);
}

/* After a raw '?' or '&' in a password, the rest of the password looks like a parameter.  So a
 * message shows a name only if it is short, consists of words, and has a value. */
static bool
can_show_name(struct span name, struct span value)
{
	return name.len > 0 && name.len <= 40 && value.len > 0 &&
	    span_count(name, SPAN_LETTERS "-_.;[]") == name.len;
}

static int
refuse_unknown(struct span name, struct span value, struct fault *fault)
{
	if (!can_show_name(name, value))
		return fault_refuse(fault, "in a password, write '&' as %26 and '?' as %3F",
		    "the URL has an unknown parameter");
	if (url_parameter_find(name) == PARAM_OTHER_TLS)
		return refuse_parameter(name, "is a TLS setting that rlock does not support",
		    "see the --tls options", fault);

	/* PHP's clients have auth=PASSWORD, auth[]=... and auth[pass]=PASSWORD. */
	bool is_login = span_equals(name, "auth") || span_begins_with(name, "auth[");

	return fault_refuse(fault,
	    is_login ? "write password= instead, and user= for a user name" :
		       "see URL PARAMETERS in man rlock-admin",
	    "the URL has an unknown parameter '%.*s'", (int)name.len, name.at);
}

/* Handles a parameter that turns TLS, or one of its checks, on or off. */
static int
set_tls_switch(struct endpoint *ep, struct tls_wishes *wishes, struct span name, struct span value,
    struct fault *fault)
{
	enum url_parameter what = url_parameter_find(name);
	int yes = parse_yes_or_no(value.at, value.len);

	/* For a client, Python's "optional" is the same as "required". */
	if (what == PARAM_VERIFY &&
	    span_is_one_of(value, "required cert_required optional cert_optional 2 full ca"))
		yes = 1;
	else if (what == PARAM_VERIFY && span_is_one_of(value, "none cert_none"))
		yes = 0;
	if (yes == -1 && what == PARAM_VERIFY)
		return refuse_parameter(name, "is neither required nor none", NULL, fault);
	if (yes == -1)
		return refuse_parameter(name, "is neither true nor false", NULL, fault);

	if (what == PARAM_TLS && !yes) {
		wishes->off = name;
		return 0;
	}
	if (what == PARAM_TLS && ep->kind != ENDPOINT_UNIX)
		ep->tls = true;
	if (what != PARAM_SKIP_VERIFY || yes)
		wishes->needs_tls = name;

	if ((what == PARAM_CHECK_HOSTNAME && !yes) || span_is_one_of(value, "ca"))
		wishes->any_host = name;
	if (what == PARAM_TLS || (what == PARAM_CHECK_HOSTNAME && !yes))
		return 0;

	enum endpoint_verify verify = yes == (what != PARAM_SKIP_VERIFY) ? VERIFY_YES : VERIFY_NO;
	if (ep->url_tls.verify != VERIFY_UNSAID && ep->url_tls.verify != verify)
		return refuse_parameter(name, "contradicts an earlier one", NULL, fault);
	ep->url_tls.verify = verify;
	return 0;
}

static int
add_host_parameter(struct endpoint *ep, struct span value, struct fault *fault)
{
	char *host = NULL;
	int status;

	if (url_part_decode(value, &host, fault) == -1)
		return -1;

	/* parse_host decodes once more, and relies on valid escapes. */
	if (host == NULL || url_part_check_bytes(host, NULL, fault) == -1)
		status = -1;
	else
		status = url_part_add_host(ep, span_from_text(host), fault);
	free(host);
	return status;
}

static int
set_parameter(struct endpoint *ep, struct tls_wishes *wishes, struct span name, struct span value,
    struct fault *fault)
{
	enum url_parameter what = url_parameter_find(name);

	if (what >= PARAM_NAME && what < PARAM_TLS && ep->kind != ENDPOINT_SENTINEL)
		return refuse_parameter(name, "is only for sentinel:// and sentinels://", NULL,
		    fault);
	if (what >= PARAM_CACERT && what < PARAM_OTHER_TLS)
		wishes->needs_tls = name;

	switch (what) {
	case PARAM_HARMLESS:
		return 0;
	case PARAM_DB:
		return url_part_parse_db(ep, value, fault);
	case PARAM_USER:
		return url_part_set_once(value, &ep->user, "user", fault);
	case PARAM_PASSWORD:
		ep->plus_in_password = span_find(value, '+') != NULL;
		return url_part_set_once(value, &ep->password, "password", fault);
	case PARAM_ADDR:
		if (ep->kind == ENDPOINT_UNIX)
			break;
		return add_host_parameter(ep, value, fault);
	case PARAM_KEY_PREFIX:
		return refuse_parameter(name, "would change the name of the lock",
		    "remove it, and use --prefix", fault);
	case PARAM_NAME:
	case PARAM_MASTER_NAME:
		return url_part_set_once(value, &ep->name, "primary's name", fault);
	case PARAM_SENTINEL_USER:
		return url_part_set_once(value, &ep->sentinel_user, "sentinels' user", fault);
	case PARAM_SENTINEL_PASSWORD:
		return url_part_set_once(value, &ep->sentinel_password, "sentinels' password",
		    fault);
	case PARAM_SENTINEL_FILE:
		return url_part_set_once(value, &ep->sentinel_password_file,
		    "sentinels' password file", fault);
	case PARAM_TLS:
	case PARAM_VERIFY:
	case PARAM_SKIP_VERIFY:
	case PARAM_CHECK_HOSTNAME:
		return set_tls_switch(ep, wishes, name, value, fault);
	case PARAM_CACERT:
		return url_part_set_once(value, &ep->url_tls.cacert, "trusted certificates", fault);
	case PARAM_CERT:
		return url_part_set_once(value, &ep->url_tls.cert, "client certificate", fault);
	case PARAM_KEY:
		return url_part_set_once(value, &ep->url_tls.key, "private key", fault);
	case PARAM_OTHER_TLS:
	case PARAM_UNKNOWN:
		break;
	}
	return refuse_unknown(name, value, fault);
}

/* Lettuce also separates parameters with ';', but rlock does not.  A NAME=VALUE after a ';' could
 * name the database or ask for TLS, so it must not silently become part of the value before it. */
static bool
may_hide_parameter(struct span value)
{
	span_until(value, ";", &value);
	return span_find(value, '=') != NULL;
}

int
url_query_parse(struct endpoint *ep, struct span query, struct fault *fault)
{
	struct tls_wishes wishes = { .off.len = 0 };

	while (query.len > 0) {
		struct span value, name = next_parameter(&query, &value);
		if (may_hide_parameter(value))
			return fault_refuse(fault,
			    "delete the parameter after it to keep your locks, or write '&' on all hosts at the same time; in a value, write %3B",
			    "the URL has a ';' among its parameters");
		if (name.len + value.len > 0 &&
		    set_parameter(ep, &wishes, name, value, fault) == -1)
			return -1;
	}

	if (wishes.off.len > 0 && ep->tls)
		return refuse_parameter(wishes.off,
		    "turns TLS off, but the rest of the URL asks for TLS", "remove the parameter",
		    fault);
	if (wishes.needs_tls.len > 0 && !ep->tls)
		return refuse_parameter(wishes.needs_tls, "needs TLS",
		    "rediss://, sentinels:// and clusters:// use TLS", fault);
	if (wishes.any_host.len > 0 && ep->url_tls.verify != VERIFY_NO)
		return refuse_parameter(wishes.any_host,
		    "turns off only the host name check, which rlock does not support",
		    "remove it, and give the certificate's host name with --tls-servername", fault);
	return 0;
}
