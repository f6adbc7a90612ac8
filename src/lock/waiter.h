/* SPDX-License-Identifier: MIT */
/*
 * waiter: gets a lock.  It asks the server for the lock, waits in the queue if somebody else holds
 * it, and asks again after a failure.  If it gives up, it tries to leave the queue.
 */
#ifndef RLOCK_WAITER_H
#define RLOCK_WAITER_H

#include <stdbool.h>
#include <stdint.h>

#include "util/fault.h"
#include "util/holder_token.h"
#include "protocol/request.h"
#include "util/loop.h"
#include "redis/quorum.h"
#include "options/config.h"

struct waiter;

enum waiter_end {
	WAITER_ACQUIRED,
	WAITER_DONE,		/* --once or --every: another run has done the work */
	WAITER_SUPERSEDED,	/* --supersede: a newer run takes the place of this one */
	WAITER_BUSY,		/* the waiter has given up, and the server has said at least once
				   that somebody else holds the lock */
	WAITER_FAILED,
	WAITER_CANCELED		/* waiter_cancel was called */
};

/* What can happen during the wait.  For WAITER_NOT_CONNECTED, WAITER_DISCONNECTED and WAITER_POLLS,
 * the handler `progress` also gets a fault that says why. */
enum waiter_event {
	WAITER_WAITS,		/* somebody else holds the lock */
	WAITER_NO_EXPIRY,	/* the holder's lock has no expiry time, so it stays
				   even if the holder has died */
	WAITER_NOT_CONNECTED,	/* a request has failed while this waiter is not in the queue.  The
				   waiter will try again */
	WAITER_DISCONNECTED,	/* the server has become unreachable.  This waiter keeps its place
				   in the queue */
	WAITER_RECONNECTED,	/* the server answers again */
	WAITER_POLLS		/* the server refuses SUBSCRIBE, so it cannot notify this waiter,
				   which asks for the lock at intervals instead (it polls) */
};

struct waiter_handlers {
	/*
	 * The wait has ended.  This is called once.  For WAITER_ACQUIRED, sent_at is when the
	 * successful request was sent; the lease is timed from then.  fault is the reason for
	 * WAITER_FAILED.  For WAITER_BUSY, it is NULL unless the last request has failed.
	 */
	void	(*ended)(void *arg, enum waiter_end end, int64_t sent_at,
		    const struct fault *fault);
	/* Something has happened during the wait.  A state that goes on, such as an unreachable
	 * server, is reported only when it begins. */
	void	(*progress)(void *arg, enum waiter_event event,
		    const struct fault *fault);
};

/*
 * Make a waiter, and a token for the lock.  Nothing is sent yet.  The token names the process
 * `self`.  Returns NULL and a fault if there is no memory, or if the system has no random
 * numbers.  All pointers have to outlive the waiter.
 */
struct waiter *waiter_new(struct loop *loop, const struct config *cfg,
    struct quorum *quorum, struct lock *lock, const struct token_holder *self,
    const struct waiter_handlers *handlers, void *arg, struct fault *fault);
void waiter_free(struct waiter *w);

/* Begin the wait: send the first request for the lock. */
void waiter_start(struct waiter *w);

/*
 * Give up: leave the queue, and release the lock if the server has just granted it.  Later, `ended`
 * is called with WAITER_CANCELED; after 300 ms if the server does not answer.
 */
void waiter_cancel(struct waiter *w);

/* Returns the token of the holder that the server has named, or "".  There are two exceptions.
 * After WAITER_SUPERSEDED, returns the token of the newer run.  After WAITER_DONE, returns the
 * marker, a text that says which run has done the work, and when. */
const char *waiter_holder_token_or_marker(const struct waiter *w);

/* Returns how many times the waiter has asked for the lock again after a pause or a failure.
 * Requests that it sends because the server has notified it do not count. */
int64_t waiter_retry_count(const struct waiter *w);

#endif
