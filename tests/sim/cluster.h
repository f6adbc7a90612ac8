/* SPDX-License-Identifier: MIT */
/*
 * cluster: three servers that form a cluster.  Each of the two locks has a hash slot, which can
 * move from one server to another while the lock is in use.  In some rounds, the URL begins with
 * a fourth server, whose slot map is out of date.
 */
#ifndef SIM_CLUSTER_H
#define SIM_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

/* Begin a round with a cluster, after servers_reset(1). */
void cluster_begin(uint64_t seed);

/* The URL after its scheme. */
const char *cluster_hosts(void);

/* Does this round have a cluster? */
bool cluster_exists(void);

/* Does this round have a server with an old slot map? */
bool cluster_has_outdated_server(void);

/* Is 127.0.0.N an address that only the old slot map still has?  It refuses connections. */
bool cluster_is_former_address(int address);

/* Is a slot of this lock moving? */
bool cluster_is_moving(int lock);

/* Move the hash slot of the lock to another server, which takes `us`.  Returns false if the
 * slot is already moving. */
bool cluster_move_slot(int lock, int64_t us);

#endif
