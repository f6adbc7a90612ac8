/* SPDX-License-Identifier: MIT */
/*
 * url_query: applies the parameters of a URL.  A query is empty, or begins with '?'.
 */
#ifndef RLOCK_URL_QUERY_H
#define RLOCK_URL_QUERY_H

#include "url/endpoint.h"
#include "url/url_parameter.h"

bool url_query_has(struct span query, enum url_parameter wanted);

/* Returns 0, or -1 and a fault, which must not quote a password: url.h lists the parts of a URL
 * that it may quote. */
int url_query_parse(struct endpoint *ep, struct span query, struct fault *fault);

#endif
