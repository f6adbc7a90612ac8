/* SPDX-License-Identifier: MIT */
/*
 * primaries: the primaries of a cluster, and which keys each of them stores.
 * Source: the documentation of CLUSTER SLOTS.
 */
#ifndef RLOCK_PRIMARIES_H
#define RLOCK_PRIMARIES_H

#include "url/endpoint.h"
#include "redis/discovery.h"
#include "commands/query.h"

struct primaries_address {
	char	 host[DISCOVERY_HOST_MAX];
	int	 port;
};

struct primaries {
	struct primaries_address *at;
	int	 count;
	int	*of_slot;	/* for each hash slot, an index into `at`, or -1 */
};

/* Asks a server of the cluster for its primaries.  Returns 0, or -1 and sets q->outcome->fault.
 * Call primaries_destroy in both cases. */
int primaries_find(struct primaries *p, struct query *q);
void primaries_destroy(struct primaries *p);

/* Returns the index of the primary that stores this key, or -1 if its hash slot has no primary. */
int primaries_index_of_key(const struct primaries *p, const char *key);

/* Returns a shallow copy of `url` that leads directly to primary i. */
struct endpoint primaries_endpoint(const struct primaries *p, int i, const struct endpoint *url);

#endif
