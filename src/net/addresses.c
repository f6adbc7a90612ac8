/* SPDX-License-Identifier: MIT */
#include "net/addresses.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void
addresses_add(struct addresses *list, const void *address, socklen_t len)
{
	struct address *a;

	if (list->count == ADDRESSES_MAX)
		return;
	for (a = list->at; a < list->at + list->count; a++)
		if (a->len == len && memcmp(&a->u, address, len) == 0)
			return;

	a->len = len;
	memcpy(&a->u, address, len);
	list->count++;
}

void
addresses_add_in_turn(struct addresses *list, const struct addresses *first,
    const struct addresses *second)
{
	for (int i = 0; i < ADDRESSES_MAX; i++) {
		if (i < first->count)
			addresses_add(list, &first->at[i].u, first->at[i].len);
		if (i < second->count)
			addresses_add(list, &second->at[i].u, second->at[i].len);
	}
}

void
addresses_set_port(struct addresses *list, int port)
{
	for (struct address *a = list->at; a < list->at + list->count; a++)
		if (a->u.sa.sa_family == AF_INET)
			a->u.in.sin_port = htons((uint16_t)port);
		else
			a->u.in6.sin6_port = htons((uint16_t)port);
}

static bool
parse_ipv6(const char *host, struct sockaddr_in6 *six)
{
	const char *zone = strchr(host, '%');
	int bare_len = zone == NULL ? INET6_ADDRSTRLEN : (int)(zone - host);
	char bare[INET6_ADDRSTRLEN + 1];

	snprintf(bare, sizeof(bare), "%.*s", bare_len, host);
	if (inet_pton(AF_INET6, bare, &six->sin6_addr) != 1)
		return false;

	if (zone != NULL) {
		six->sin6_scope_id = if_nametoindex(zone + 1);
		if (six->sin6_scope_id == 0)
			six->sin6_scope_id = (unsigned int)atoi(zone + 1);
	}
	return true;
}

bool
addresses_parse(struct addresses *list, const char *host, int port)
{
	struct sockaddr_in four = { .sin_family = AF_INET };
	struct sockaddr_in6 six = { .sin6_family = AF_INET6 };

	if (strcasecmp(host, "localhost") == 0 || strcasecmp(host, "localhost.") == 0) {
		four.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
		six.sin6_addr = in6addr_loopback;
		addresses_add(list, &four, sizeof(four));
		addresses_add(list, &six, sizeof(six));
	} else if (inet_pton(AF_INET, host, &four.sin_addr) == 1)
		addresses_add(list, &four, sizeof(four));
	else if (parse_ipv6(host, &six))
		addresses_add(list, &six, sizeof(six));

	addresses_set_port(list, port);
	return list->count > 0;
}
