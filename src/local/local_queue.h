/* SPDX-License-Identifier: MIT */
/*
 * local_queue: the waiters for a local lock, in the order of their arrival.  The queue only decides
 * who tries next.  Mutual exclusion does not depend on it, so a run that ignores it does no harm.
 *
 * The queue is at the end of the lock's main file.  A new waiter claims the entry after the last
 * waiter's with a kernel lock, so a waiter that is killed drops out of the queue.  The entry has a
 * record, and ends with the waiter's bell (see bell.h).  A run that releases the lock, or leaves
 * the queue, rings the first waiter's bell.  A waiter that does not respond is skipped, but keeps
 * its place.
 *
 * A nested run that waits for its turn is also in a group (waiter_group.h).  The first waiter of
 * each group is notified, too.  Members of a group come before all ordinary waiters, so a run whose
 * outer run ends first still starts before the next job.
 */
#ifndef RLOCK_LOCAL_QUEUE_H
#define RLOCK_LOCAL_QUEUE_H

#include <stdint.h>

#include "util/loop.h"
#include "protocol/lock.h"
#include "local/bell.h"
#include "local/lockset.h"

/* Counting takes a system call for each waiter, so a waiter counts at most this many others. */
#define LOCAL_QUEUE_RANK_MAX 32

struct local_queue {
	struct lockset		*set;
	int			 entry;		/* of this run, or -1 */
	int			 group;		/* of this run, or WAITER_GROUP_NONE */
	unsigned int		 opening;	/* set->opening when `entry` was claimed */
	struct bell_listener	 listener;
};

/* After local_queue_listen, the loop calls fn(arg) when this run should retry the lock. */
void local_queue_init(struct local_queue *q, struct lockset *set, struct loop *loop,
    void (*fn)(void *), void *arg);

/* Enter the queue or, if this run is already in it, reset its bell so that others do not skip it.
 * If that fails, as on a full disk, the run counts as the last waiter. */
void local_queue_stay(struct local_queue *q, const struct lock *lock);

/* Moves this run to `group`, after a try for the lock has failed.  With WAITER_GROUP_NONE, a member
 * of a group moves to WAITER_GROUP_ORPHANS.  Returns whether the group has changed.  If so, the run
 * may have missed its bell, and has to try again. */
bool local_queue_set_group(struct local_queue *q, int group);

/* Leave the queue, and notify the first waiter.  Does nothing if this run is not in the queue. */
void local_queue_leave(struct local_queue *q);

/* Notify the first waiter that is not skipped, in the queue and in each group.  Call this after
 * releasing the lock. */
void local_queue_notify_first(const struct local_queue *q);

/* Returns the entry of the first waiter ahead of this run that is not skipped, or -1. */
int local_queue_first_ahead(const struct local_queue *q);

/* Notifies the waiters in order, blocks for a moment for each, and returns whether any responds.  A
 * run that tries only once uses this, so that a suspended waiter does not cost it a free lock. */
bool local_queue_has_live_waiter(const struct local_queue *q);

/* Notify this waiter, unless its bell is already rung.  Returns the ms until it will be skipped. */
int64_t local_queue_notify(const struct local_queue *q, int entry);

/* Returns the number of earlier waiters, up to LOCAL_QUEUE_RANK_MAX.  For a member of a group, only
 * that group counts. */
int local_queue_rank(const struct local_queue *q);

/* Start to listen for this run's bell.  Returns false if this run cannot be notified. */
bool local_queue_listen(struct local_queue *q);

#endif
