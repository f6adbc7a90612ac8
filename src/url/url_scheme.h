/* SPDX-License-Identifier: MIT */
/*
 * url_scheme: recognizes the beginning of a server's URL.
 */
#ifndef RLOCK_URL_SCHEME_H
#define RLOCK_URL_SCHEME_H

#include "util/span.h"
#include "url/endpoint.h"

/* Sets ep->kind and ep->tls, and sets *rest to what follows "://" or "local:".
 * A text that begins with '/' has no scheme: it is the path of a socket. */
bool url_scheme_parse(const char *text, struct endpoint *ep, struct span *rest);

/* url_scheme_parse has failed: say what the user may have meant.  Returns -1. */
int url_scheme_explain_unknown(const char *text, struct fault *fault);

/* Whether text begins with a scheme that rlock knows, and "://". */
bool url_scheme_is_known(const char *text);

#endif
