/* SPDX-License-Identifier: MIT */
/*
 * local_queue: the waiters for a local lock, in the order of their arrival.  The queue only decides
 * who tries next.  It has no part in exclusion, so a run that knows nothing of it does no harm.
 *
 * A waiter claims the entry after that of the last waiter, at the end of the lock's main file.  So
 * the kernel removes a waiter that is killed.  The entry has a record, and ends with the waiter's
 * bell.  Whoever releases the lock, or leaves the queue, rings that of the first waiter.  One that
 * does not react is passed over, but keeps its place.
 */
#ifndef RLOCK_LOCAL_QUEUE_H
#define RLOCK_LOCAL_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "util/loop.h"
#include "protocol/lock.h"
#include "local/bell.h"
#include "local/lockset.h"

/* Counting takes a system call for each waiter, so a waiter counts only this many. */
#define LOCAL_QUEUE_RANK_MAX 32

struct local_queue {
	const struct lockset	*set;
	int			 entry;		/* of this run, or -1 */
	unsigned int		 opening;	/* set->opening when it was claimed */
	struct bell_listener	 listener;
};

/* After local_queue_listen, the loop calls fn(arg) when it may be this run's turn. */
void local_queue_init(struct local_queue *q, const struct lockset *set, struct loop *loop,
    void (*fn)(void *), void *arg);

/* Enter the queue, or show that this run still reacts.  If that fails, as on a full disk, the run
 * counts as the last waiter. */
void local_queue_stay(struct local_queue *q, const struct lock *lock);

/* Leave it, and notify the first waiter.  Does nothing for a run that is not in the queue. */
void local_queue_leave(struct local_queue *q);

/* For a run that has released the lock. */
void local_queue_notify_first(const struct local_queue *q);

/* Returns the entry of the first waiter that comes before this run and is not passed over, or -1. */
int local_queue_first_ahead(const struct local_queue *q);

/* The same for a run that does not wait, and could have the lock now.  It gives the waiters a moment
 * to react, and returns whether one has. */
bool local_queue_has_live_waiter(const struct local_queue *q);

/* Notify this waiter, unless somebody has.  Returns after how many ms it will be passed over. */
int64_t local_queue_notify(const struct local_queue *q, int entry);

/* Reads the record of this waiter. */
void local_queue_read(const struct local_queue *q, int entry, struct record *r);

/* Returns the number of waiters before this run, up to LOCAL_QUEUE_RANK_MAX. */
int local_queue_rank(const struct local_queue *q);

/* Returns false if this run cannot be notified. */
bool local_queue_listen(struct local_queue *q);

#endif
