/* SPDX-License-Identifier: MIT */
/*
 * location: keeps the address of the server that has the lock.  Either the URL contains this
 * address, or rlock has to ask Sentinels or nodes of a cluster for it, which is called discovery.
 */
#include "redis/location.h"

#include <stdlib.h>
#include <string.h>

bool
location_uses_sentinel(const struct location *p)
{
	return p->url->kind == ENDPOINT_SENTINEL;
}

/* Returns true if the URL names Sentinels or nodes of a cluster, and not the server itself. */
bool
location_uses_discovery(const struct location *p)
{
	return location_uses_sentinel(p) || location_uses_cluster(p);
}

/* Returns advice to append to the error message about a server that was never reached, or "". */
const char *
location_failure_hint(const struct location *p, bool request_was_sent)
{
	if (p->url->tls || location_uses_discovery(p))
		return "";
	if (!request_was_sent)
		return p->url->is_default ?
		    " (set RLOCK_URL to the URL of your server, or use -u local:)" :
		    " (is the server running, and is the URL correct?)";
	return p->url->kind == ENDPOINT_TCP ?
	    " (if it expects TLS, use rediss://)" :
	    "";
}

bool
location_uses_cluster(const struct location *p)
{
	return p->url->kind == ENDPOINT_CLUSTER;
}

void
location_init(struct location *p, const struct endpoint *url)
{
	*p = (struct location) { .url = url };
	p->target = location_uses_discovery(p) ? NULL : url;
}

void
location_destroy(struct location *p)
{
	location_cancel_discovery(p);
	if (p->more_hosts.count > 0)
		discovery_forget_hosts(&p->more_hosts);
	free(p->host);
	p->host = NULL;
}

void
location_cancel_discovery(struct location *p)
{
	if (p->discovery != NULL)
		discovery_cancel(p->discovery);
	p->discovery = NULL;
}

/* Use this address for all new connections.  If host is "", only the port changes. */
int
location_set_address(struct location *p, const char *host, int port,
    struct fault *fault)
{
	char *copy;

	if (host[0] == '\0' && p->host != NULL)
		host = p->host;
	if ((copy = strdup(host)) == NULL)
		return fault_set_no_memory(fault);
	free(p->host);
	p->host = copy;
	/* Forget the cached IP addresses: they are for the old host and port. */
	p->known.count = 0;
	p->found = *p->url;
	p->found.kind = ENDPOINT_TCP;
	p->found.host = copy;
	p->found.port = port;
	p->target = &p->found;
	return 0;
}
