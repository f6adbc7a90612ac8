/* SPDX-License-Identifier: MIT */
/*
 * url_part: parses the hosts, the database and the encoded texts of a URL or of its parameters.
 * Each function returns 0, or -1 and a fault.  A fault must not quote a password: url.h lists the
 * parts of a URL that it may quote.
 */
#ifndef RLOCK_URL_PART_H
#define RLOCK_URL_PART_H

#include "util/span.h"
#include "url/endpoint.h"

#define URL_DB_UNSET (-1)

/* Rejects a URL with a space, a control character, %00, an invalid %XX, or a '#'
 * other than the one at `fragment`. */
int url_part_check_bytes(const char *text, const char *fragment, struct fault *fault);

/* Allocates *out, a copy of span with each %XX decoded.  url_part_check_bytes has made
 * sure that each escape is valid. */
int url_part_decode(struct span span, char **out, struct fault *fault);

/* Decodes `value` into *out, unless it is empty.  Fails if *out has another
 * value already, as in redis://ann@host?user=ben.  `what` names the part. */
int url_part_set_once(struct span value, char **out, const char *what, struct fault *fault);

/* Parses HOST[:PORT], or a list of them for Sentinel and Cluster. */
int url_part_parse_hosts(struct endpoint *ep, struct span rest, struct fault *fault);

int url_part_add_host(struct endpoint *ep, struct span text, struct fault *fault);

int url_part_parse_db(struct endpoint *ep, struct span value, struct fault *fault);

#endif
