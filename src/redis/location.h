/* SPDX-License-Identifier: MIT */
/*
 * location: the address of the server that has the lock.  Either the URL contains this address, or
 * it names Sentinels or nodes of a cluster, and rlock has to ask them for the address.
 */
#ifndef RLOCK_LOCATION_H
#define RLOCK_LOCATION_H

#include <stdbool.h>

#include "util/fault.h"
#include "redis/discovery.h"
#include "redis/resolve.h"
#include "options/endpoint.h"

struct location {
	const struct endpoint	*url;
	const struct endpoint	*target;	/* where to connect: `url`, `found`, or NULL
					   if the address is not known yet */
	struct addresses	 known;	/* the IP addresses that the host in `target` had last time;
					   rlock uses them if no name server answers */
	struct endpoint		 found;	/* the address from Sentinel or the cluster */
	char			*host;	/* the host in `found`, from malloc(3) */
	struct discovery	*discovery;	/* the search for the address, or NULL if none is
						   under way */
	struct discovery_hosts	 more_hosts;	/* Sentinels or nodes that an answer has named, and
						   that are not in the URL; rlock asks them, too */
};

/* url has to outlive the location. */
void location_init(struct location *l, const struct endpoint *url);
void location_destroy(struct location *l);

/* Does the URL name nodes of a cluster (cluster:// or clusters://)? */
bool location_uses_cluster(const struct location *l);

/* Does the URL name Sentinels (sentinel:// or sentinels://)? */
bool location_uses_sentinel(const struct location *l);

/* Does the URL name Sentinels or nodes of a cluster, instead of the server itself? */
bool location_uses_discovery(const struct location *l);

/* Stop the search for the address, if one is under way. */
void location_cancel_discovery(struct location *l);

/* Returns a hint to append to the error message if the first connection has failed.  If nothing was
 * sent, the hint is to check the URL, and otherwise that the server may expect TLS.  Returns "" if
 * the hint does not apply, and always with TLS, Sentinel or a cluster. */
const char *location_failure_hint(const struct location *l, bool request_was_sent);

/* The server is at this address from now on.  If host is "", only the port has changed.
 * Returns 0, or -1 and a fault if there is no memory. */
int location_set_address(struct location *l, const char *host, int port,
    struct fault *fault);

#endif
