/* SPDX-License-Identifier: MIT */
#include "url/url.h"

#include <string.h>

#include "url/url_part.h"
#include "url/url_query.h"
#include "url/url_scheme.h"

/* the longest path of a Unix socket, without the NUL */
#define PATH_LEN_MAX 107

static int
parse_userinfo(struct endpoint *ep, struct span info, struct fault *fault)
{
	struct span rest;

	struct span user = span_until(info, ":", &rest);
	if (url_part_set_once(user, &ep->user, "user", fault) == -1)
		return -1;
	ep->lone_user = user.len > 0 && rest.len == 0;

	/* "USER:@" means that the password of this user is empty. */
	if (rest.len == 1 && ep->user != NULL)
		return url_part_decode(span_skip(rest, 1), &ep->password, fault);
	return url_part_set_once(span_skip(rest, 1), &ep->password, "password", fault);
}

static int
refuse_misplaced_at(struct fault *fault)
{
	return fault_refuse(fault,
	    "in a user name or password, write '@' as %40, '/' as %2F and '?' as %3F",
	    "the URL has an '@' in the wrong place");
}

/* Parses the URL's path, which may be empty: /DB, or for Sentinel /NAME[/DB].  Lettuce and go-redis
 * give the primary's name after a '#' or in a parameter, and then the path is /DB. */
static int
parse_path(struct endpoint *ep, struct span path, struct fault *fault)
{
	path = span_skip(path, 1);
	if (path.len > 1 && span_ends_with(path, "/"))
		path.len--;

	if (ep->kind == ENDPOINT_SENTINEL &&
	    (ep->name == NULL || span_count(path, SPAN_DIGITS) < path.len)) {
		if (url_part_set_once(span_until(path, "/", &path), &ep->name, "primary's name",
			fault) == -1)
			return -1;
		path = span_skip(path, 1);
	}

	if (path.len == 0)
		return 0;
	return url_part_parse_db(ep, path, fault);
}

/* Takes USER:PASSWORD@ from the beginning of *rest, which has no query.  The login ends at the last
 * '@', so a password may contain a raw '@' or '/' wherever the URL cannot be read in another
 * way. */
static int
take_userinfo(struct endpoint *ep, struct span *rest, struct fault *fault)
{
	const char *at = span_find_last(*rest, '@');
	struct span info = *rest, after_first;

	if (at == NULL)
		return 0;

	info.len = (size_t)(at - info.at);
	*rest = span_skip(*rest, info.len + 1);

	span_until(info, "@", &after_first);
	if (span_begins_with(info, "/") || span_find(after_first, ',') != NULL ||
	    (ep->kind == ENDPOINT_SENTINEL && span_find(info, '/') != NULL))
		return refuse_misplaced_at(fault);
	return parse_userinfo(ep, info, fault);
}

static int
parse_url_with_host(struct endpoint *ep, struct span rest, struct fault *fault)
{
	struct span fragment, query, path;

	rest = span_until(span_until(rest, "#", &fragment), "?", &query);
	if (span_contains(rest, "://"))
		return fault_refuse(fault, "separate several URLs with spaces or commas",
		    "the URL has a second '://'");

	/* go-redis has only redis:// and rediss://, and tells by parameters that
	 * the hosts are Sentinels or a cluster. */
	bool go_sentinel = ep->kind == ENDPOINT_TCP && url_query_has(query, PARAM_MASTER_NAME);
	if (go_sentinel)
		ep->kind = ENDPOINT_SENTINEL;
	else if (ep->kind == ENDPOINT_TCP && url_query_has(query, PARAM_ADDR))
		ep->kind = ENDPOINT_CLUSTER;

	if (take_userinfo(ep, &rest, fault) == -1)
		return -1;

	if (go_sentinel) {
		ep->sentinel_user = ep->user;
		ep->sentinel_password = ep->password;
		ep->user = ep->password = NULL;
		ep->lone_user = false;
	}

	if (url_part_parse_hosts(ep, span_until(rest, "/", &path), fault) == -1 ||
	    url_part_set_once(span_skip(fragment, 1), &ep->name, "primary's name", fault) == -1 ||
	    url_query_parse(ep, query, fault) == -1 || parse_path(ep, path, fault) == -1) {
		/* If the query has an '@', the likely cause is a raw '?' in the password. */
		if (span_find(query, '@') != NULL)
			return refuse_misplaced_at(fault);
		return -1;
	}

	if (ep->kind == ENDPOINT_SENTINEL && ep->name == NULL)
		return fault_refuse(fault, endpoint_advice_about_sentinels(ep),
		    "the URL lacks the name of the primary");
	return 0;
}

static int
parse_unix_url(struct endpoint *ep, struct span rest, struct fault *fault)
{
	struct span path, query;

	struct span info = span_until(rest, "/", &path);
	if (path.len == 0 || (info.len > 0 && info.at[info.len - 1] != '@'))
		return fault_refuse(fault, "write unix:///PATH, and a '/' in a password as %2F",
		    "the path of the socket does not begin with '/'");

	if (info.len > 0) {
		info.len--;
		if (parse_userinfo(ep, info, fault) == -1)
			return -1;
	}

	path = span_until(path, "?", &query);
	if (url_part_decode(path, &ep->path, fault) == -1)
		return -1;
	size_t len = strlen(ep->path);
	if (len > PATH_LEN_MAX)
		return fault_set_usage(fault,
		    "the path of the socket has %zu bytes, but at most %d are allowed", len,
		    PATH_LEN_MAX);

	return url_query_parse(ep, query, fault);
}

/* Parses what follows "local:": nothing, or a directory.  Its path must be absolute: a cron job
 * and a login shell may start in different directories, and would not share the lock. */
static int
parse_local_url(struct endpoint *ep, struct span rest, struct fault *fault)
{
	if (rest.len == 0)
		return 0;
	if (rest.at[0] != '/')
		return fault_refuse(fault, "write local:/PATH, or just local:",
		    "the directory after 'local:' does not begin with '/'");
	if (span_find(rest, '?') != NULL)
		return fault_refuse(fault, "write a '?' in the name of the directory as %3F",
		    "a local: URL takes no parameters");

	return url_part_decode(rest, &ep->path, fault);
}

static int
parse_after_scheme(struct endpoint *ep, struct span rest, struct fault *fault)
{
	switch (ep->kind) {
	case ENDPOINT_UNIX:
		return parse_unix_url(ep, rest, fault);
	case ENDPOINT_LOCAL:
		return parse_local_url(ep, rest, fault);
	case ENDPOINT_TCP:
	case ENDPOINT_SENTINEL:
	case ENDPOINT_CLUSTER:
	case ENDPOINT_NONE:
		break;
	}
	return parse_url_with_host(ep, rest, fault);
}

/* Lettuce writes the primary's name after a '#'.  Returns the address of that
 * '#', or NULL if there is none, or if it could be part of a password. */
static const char *
find_fragment(const struct endpoint *ep, struct span rest)
{
	struct span fragment, query;

	span_until(span_until(rest, "#", &fragment), "?", &query);
	if (ep->kind != ENDPOINT_SENTINEL || fragment.len == 0 ||
	    span_find(fragment, '@') != NULL || span_find(fragment, '?') != NULL ||
	    url_query_has(query, PARAM_PASSWORD) || url_query_has(query, PARAM_SENTINEL_PASSWORD))
		return NULL;
	return fragment.at;
}

int
url_parse(const char *text, struct endpoint *ep, struct fault *fault)
{
	struct span rest;

	*ep = (struct endpoint) { .db = URL_DB_UNSET };

	if (!url_scheme_parse(text, ep, &rest)) {
		url_scheme_explain_unknown(text, fault);
		goto bad;
	}
	if (url_part_check_bytes(text, find_fragment(ep, rest), fault) == -1 ||
	    parse_after_scheme(ep, rest, fault) == -1) {
		/* If the user has listed one URL for each Sentinel, parsing fails with some
		 * unrelated error, so report the real cause. */
		if (ep->kind == ENDPOINT_SENTINEL && span_contains(rest, "://"))
			fault_refuse(fault, endpoint_advice_about_sentinels(ep),
			    "the URL has a second '://'");
		goto bad;
	}

	if (ep->db == URL_DB_UNSET)
		ep->db = 0;
	if (endpoint_complete(ep, fault) == 0)
		return 0;

bad:
	endpoint_free(ep);
	return -1;
}
