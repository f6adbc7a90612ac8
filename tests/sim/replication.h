/* SPDX-License-Identifier: MIT */
/*
 * replication: the first two servers as a primary and its replica, each with
 * its own data.  Writes reach the replica a little later.  There may be a
 * second replica, which is never promoted: it only counts in INFO and WAIT.
 */
#ifndef SIM_REPLICATION_H
#define SIM_REPLICATION_H

#include <stdbool.h>
#include <stdint.h>

#include "network.h"

/* A write reaches the replica within this time. */
#define REPLICATION_LAG_MAX (20 * MS)

/* The server that was promoted last, and the other one, which may still believe
 * that it is the primary. */
extern struct server *primary, *standby;

/* Begin a round with 0, 1 or 2 replicas, after servers_reset(1).  In a cluster,
 * messages reach the other server even if it is not a replica. */
void replication_begin(int replicas, bool in_cluster);

/* Answers ROLE and WAIT.  Returns false for other commands. */
bool replication_answer(struct redis_client *, const struct words *);

/* The primary may have new data. */
void replication_send(void);

/* REPLICAOF NO ONE: the two change places, and the writes that are under way
 * are lost.  The old primary stays writable. */
void replication_promote(void);

/* REPLICAOF: the server refuses writes from now on.  Its clients stay, except
 * those that wait for WAIT. */
void replication_demote(struct server *);

/* The standby connects to the primary, and has its data after sync_us. */
void replication_connect(int64_t sync_us);
void replication_disconnect(void);

/* The standby leaves the cluster, and gets no more messages, or it joins again. */
void replication_set_in_cluster(bool);

/* The second replica, if there is one, follows the primary from now on. */
void replication_move_second(void);

#endif
