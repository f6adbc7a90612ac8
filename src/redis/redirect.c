/* SPDX-License-Identifier: MIT */
#include "redis/redirect.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "util/parse.h"

bool
redirect_from_error(const char *error, struct redirect *to)
{
	if (error == NULL)
		return false;
	to->asking = strncmp(error, "ASK ", 4) == 0;
	if (!to->asking && strncmp(error, "MOVED ", 6) != 0)
		return false;

	const char *at = strchr(error, ' ') + 1;
	at += strspn(at, "0123456789");
	if (*at++ != ' ')
		return false;

	const char *colon = strrchr(at, ':');
	if (colon == NULL)
		return false;
	int64_t number = parse_digits(colon + 1, strlen(colon + 1), 1, 65535);
	if (number == -1)
		return false;

	size_t len = (size_t)(colon - at);
	if (len >= sizeof(to->host))
		return false;

	snprintf(to->host, sizeof(to->host), "%.*s", (int)len, at);
	to->host_unknown = strcmp(to->host, "?") == 0;
	if (to->host_unknown)
		to->host[0] = '\0';
	to->port = (int)number;
	return true;
}
