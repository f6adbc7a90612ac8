/* SPDX-License-Identifier: MIT */
/*
 * url_fields: functions that parse one part of a server's URL, such as the host, into
 * struct endpoint.  endpoint_parse splits the URL and calls them.  All functions
 * named url_... return 0, or -1 with a FAULT_USAGE, or a FAULT_SYSTEM if there
 * is no memory.
 */
#ifndef RLOCK_URL_FIELDS_H
#define RLOCK_URL_FIELDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/fault.h"
#include "options/endpoint.h"

/* A part of a longer string.  It is not a copy, and does not end in a NUL. */
struct span {
	const char	*at;
	size_t		 len;
};

struct span span_from_text(const char *text);

/* Returns the part before the first byte that occurs in set.  *rest is what
 * follows, beginning with that byte.  If there is no such byte, returns the whole
 * span, and *rest is empty. */
struct span span_until(struct span span, const char *set, struct span *rest);

/* Returns the span without its first n bytes; n <= len. */
struct span span_skip(struct span span, size_t n);

/* Returns the address of the first c, or NULL. */
const char *span_find(struct span span, char c);

#define ENDPOINT_DB_UNSET (-1)	/* the URL has not given a database so far */

/* Fails if the URL has a character that no part of a URL may contain, such as a '%' without two
 * hex digits.  Call this first: the other functions rely on valid escapes. */
int url_check_bytes(const char *text, struct fault *fault);

/* Sets *out to a new string in which %XX is decoded. */
int url_decode(struct span span, char **out, struct fault *fault);

/* Parses [USER][:PASSWORD]. */
int url_parse_userinfo(struct endpoint *ep, struct span info,
    struct fault *fault);

/* Parses HOST[:PORT]. */
int url_parse_host(struct endpoint_host *h, struct span text, int port_default,
    struct fault *fault);

/* Parses the number of the database.  A second call is an error, since the URL
 * then names two databases. */
int url_parse_db(struct endpoint *ep, struct span value, struct fault *fault);

/* Parses the query of the URL, such as "?db=1&user=ann", into *ep.  The query may be empty. */
int url_parse_query(struct endpoint *ep, struct span query, struct fault *fault);

#endif
