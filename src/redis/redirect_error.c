/* SPDX-License-Identifier: MIT */
#include "redis/server_redirect.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/parse.h"

/* Parses the error by which a cluster redirects a request to another server, "MOVED SLOT HOST:PORT"
 * or "ASK SLOT HOST:PORT", into *to.  Returns false for any other error. */
bool
redirect_parse_error(const char *error, struct redirect *to)
{
	const char *at, *colon;
	int64_t number;
	size_t len;

	if (error == NULL)
		return false;
	to->asking = strncmp(error, "ASK ", 4) == 0;
	if (!to->asking && strncmp(error, "MOVED ", 6) != 0)
		return false;
	at = strchr(error, ' ') + 1;
	at += strspn(at, "0123456789");
	if (*at++ != ' ' || (colon = strrchr(at, ':')) == NULL ||
	    (number = parse_digits(colon + 1, strlen(colon + 1), 1, 65535)) ==
		-1)
		return false;
	len = (size_t)(colon - at);
	if (len >= sizeof(to->host))
		return false;
	snprintf(to->host, sizeof(to->host), "%.*s", (int)len, at);
	if (strcmp(to->host, "?") == 0)
		to->host[0] = '\0';
	to->port = (int)number;
	return true;
}

bool
redirect_is_replica_error(const char *error)
{
	return error != NULL && strstr(error, "READONLY ") != NULL;
}
