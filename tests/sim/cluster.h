/* SPDX-License-Identifier: MIT */
/*
 * cluster: three servers that form a cluster.  Each of the two locks has a hash slot, which can
 * move from one server to another while the lock is in use.
 */
#ifndef SIM_CLUSTER_H
#define SIM_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#define CLUSTER_URL "cluster://127.0.0.1,127.0.0.2"

/* Begin a round with a cluster, after servers_reset(1). */
void cluster_begin(void);

/* Does this round have a cluster? */
bool cluster_exists(void);

/* Is a slot of this lock moving? */
bool cluster_is_moving(int lock);

/* Move the hash slot of the lock to another server, which takes `us`.  Returns false if the
 * slot is already moving. */
bool cluster_move_slot(int lock, int64_t us);

#endif
