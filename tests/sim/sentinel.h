/* SPDX-License-Identifier: MIT */
/*
 * sentinel: a primary with a replica, and a Sentinel that knows their addresses.
 *
 * The primary is always the first of the servers.  After a failover it has the other address,
 * and the data of the replica.
 */
#ifndef SIM_SENTINEL_H
#define SIM_SENTINEL_H

#include <stdbool.h>

struct process;
struct run;

/* The URL after its scheme. */
#define SENTINEL_ADDRESS "127.0.0.3/name"

/* Begin a round with these three servers, after servers_reset(1). */
void sentinel_begin(void);

/* The primary and its replica change their addresses, if there is a replica. */
void sentinel_failover(void);

/* Has a fault hit its connection to Sentinel?  rlock asks there before it
 * believes the server. */
bool sentinel_is_slow_for(const struct process *);

/* Does the replica have the lock of that run? */
bool sentinel_replica_has_lock(const struct run *);

#endif
