/* SPDX-License-Identifier: MIT */
/*
 * locks_private: the state of the locks of a run, one lock for each -k.  locks_wait.c acquires
 * them, and locks.c holds and releases them.  No other file may include this header.
 */
#ifndef RLOCK_LOCKS_PRIVATE_H
#define RLOCK_LOCKS_PRIVATE_H

#include "lock/replicas.h"
#include "lock/waiter.h"
#include "run/client.h"
#include "run/locks.h"

struct one_lock {
	struct locks *all;
	struct config cfg; /* the settings for this lock.  Options such as --once apply only
			    * to the lock of the first -k */
	struct client client;
	struct waiter *waiter;
	struct replicas replicas;
	int64_t sent_at; /* when the request that acquired the lock was sent */
	struct lease *lease;
	bool needs_release; /* true from when the lock is acquired until its release ends */
	bool in_doubt; /* no renewal has succeeded in time, or rlock was suspended (Ctrl-Z).
			* The next successful renewal clears this flag */
};

struct locks {
	const struct config *cfg;
	struct front *front;
	struct outcome *outcome;
	const struct locks_handlers *handlers;
	void *arg;
	struct one_lock *locks; /* in the order in which they are acquired */
	int count;
	int acquired_count;		    /* how many were acquired; reset on starting over */
	bool waiting;		    /* rlock waits for locks[acquired_count] */
	bool start_over;	    /* a lock was lost during the wait for another one: release all
				     * locks, and then acquire them again */
	bool interrupted;	    /* a signal has ended the wait */
	bool stopped_waiting;	    /* a signal has told rlock to exit: release the locks without
				     * waiting for the server's answers */
	struct one_lock *first_key; /* the lock of the first -k */
	/* This is sent with the release of first_key: the time that is left of --min-hold, and the
	 * run's result for --once, --every and --history. */
	struct release_options options;
	struct loop_timer start_over_timer; /* acquires the locks again once all are released */
	struct loop_timer message_timer;    /* updates the message about the wait */
	int64_t started_at;
	int64_t acquired_at; /* when the last of the locks was acquired; 0 until then */
	struct one_lock *affected; /* the lock that was lost or in doubt most recently, or first_key
				    * if there is no such lock */
};

/* Make one->waiter, but do not start it.  Returns 0, or -1 and sets one->all->outcome->fault. */
int locks_make_waiter(struct one_lock *one);

/* Begin to acquire l->locks[l->acquired_count].  The event loop does the rest. */
void locks_request_next(struct locks *l);

/*
 * rlock has lost a lock while it was waiting for another one: release all of them, and begin again.
 * `why` is NULL if the server has said that the lock is lost.  Otherwise `why` says why rlock could
 * not renew the lock in time.
 */
void locks_start_over(struct locks *l, const struct fault *why);

#endif
