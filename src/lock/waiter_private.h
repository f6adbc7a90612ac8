/* SPDX-License-Identifier: MIT */
/*
 * waiter_private: the state and the steps of the wait for one lock.  Only waiter.c (when to ask),
 * waiter_answer.c (what to ask, and what the answer means) and waiter_retry.c (what to do after a
 * failure) may include this header.
 */
#ifndef RLOCK_WAITER_PRIVATE_H
#define RLOCK_WAITER_PRIVATE_H

#include "lock/backoff.h"
#include "lock/waiter.h"

enum state {
	STATE_ASKING,	/* waiting for the answer to a request for the lock */
	STATE_QUEUED,	/* the lock is busy: waiting for a message, or for the time to ask again.
			 * Also used with several servers, which have no queue */
	STATE_PAUSING,	/* not started yet, or waiting to try again after a failure */
	STATE_CLEANING, /* after a timeout: waiting for the answer to a release for the
			   old token, before the next try uses a new one */
	STATE_LEAVING,	/* waiting for the answer to a release, before the wait ends */
	STATE_OVER
};

struct waiter {
	struct loop *loop;
	const struct config *cfg;
	struct quorum *quorum;
	struct lock *lock;
	const struct token_holder *self;
	const struct waiter_handlers *handlers;
	void *arg;
	enum state state;
	int64_t started_at;
	bool holder_seen; /* the server has said that somebody holds the lock */
	struct backoff backoff;
	struct loop_timer timer;    /* fires when it is time to ask for the lock again */
	struct loop_timer deadline; /* fires when the time to wait is over */
	int64_t retries;
	bool last_try; /* the time to wait is over: give up if this try fails */
	char holder[TOKEN_MAX];
	struct fault fault; /* the last failure, or why the waiter gives up */

	/* What the server may know about the token. */
	bool token_used;	/* rlock has tried to request the lock with this token */
	bool token_may_exist;	/* the server may have it as a holder or in the queue */
	bool token_timed_out;	/* a request got no answer in time: send a release for
				   this token, and then use a new one */
	bool cannot_subscribe; /* the server refuses SUBSCRIBE, so poll */

	/* These flags say what the user was already told, so that no message is repeated. */
	bool reported_unreachable;  /* the server is unreachable.  When it answers again,
				     * tell the user that, too */
	bool reported_this_failure; /* a failure was reported: report no other until the server has
					worked for 10 s, or until this waiter enters the queue */
	bool reported_waiting;	    /* somebody else holds the lock */
	bool reported_endless;	    /* the warning that the holder's lock never expires */

	enum outcome_kind end; /* why the waiter gives up; for handlers->gave_up */
};

/* --- waiter.c -------------------------------------------------------------- */

/* End the wait, and call handlers->acquired.  sent_at is when the successful request was sent. */
void waiter_end_with_lock(struct waiter *w, int64_t sent_at);

/* End the wait, and call handlers->gave_up. */
void waiter_give_up_now(struct waiter *w, enum outcome_kind end);

/* Like waiter_give_up_now.  But if this waiter may hold the lock or be in the queue, first send a
 * release, and wait for the answer. */
void waiter_release_and_give_up(struct waiter *w, enum outcome_kind end);

/* The time to wait is over, or no more tries are allowed.  Give up with OUTCOME_BUSY if the server
 * has ever said that somebody holds the lock, and otherwise with OUTCOME_ERROR. */
void waiter_give_up_as_busy_or_failed(struct waiter *w);

/* Send the request `op` for the lock, and wait for its answer. */
void waiter_request_lock(struct waiter *w, enum lock_op op);

/* Ask for the lock with the full script.  If somebody else holds the lock, the waiter enters the
 * queue, or keeps its place there.  The queue is not used with -n (do not wait), or with several
 * servers. */
void waiter_send_full_request(struct waiter *w);

/* Set the timer for the next request, or give up if polling has used up the retries of -r.  The
 * holder's lease expires in left_ms; -1 means never, or that the time is not known.  `ahead` is the
 * number of waiters that come before this one. */
void waiter_ask_later_or_give_up(struct waiter *w, int64_t left_ms, int64_t ahead);

/* Set the timer that ends the wait: after the time of -w, or after the sum of the pauses between
 * the retries of -r, whichever is shorter.  With ignore_retry_limit, only -w counts.  A waiter that
 * polls uses this flag, since it counts its retries instead.  Until the server has said that the
 * lock is held, -r does not count, and --connect-timeout takes the place of a missing -w. */
void waiter_set_deadline(struct waiter *w, bool ignore_retry_limit);

/* --- waiter_answer.c ------------------------------------------------------- */

/* Make a new token.  The waiter keeps its ticket, the number that stands for its place in the
 * queue.  Returns 0, or -1 and w->fault if the system has no random numbers. */
int waiter_make_token(struct waiter *w);

/* Which request a new try begins with.  The first try usually uses the fast script, which can
 * acquire a free lock, but not enter the queue. */
enum lock_op waiter_choose_op_for_new_try(const struct waiter *w);

/* Which request to send if the fast script is not enough, for example because somebody else holds
 * the lock. */
enum lock_op waiter_choose_full_op(const struct waiter *w);

/* May this waiter hold the lock or be in the queue, so that it has to send a release before the
 * wait ends? */
bool waiter_needs_release(const struct waiter *w);

/* Release the lock if the server has granted it, and leave the queue.  The answer, or a
 * failure, comes within limit_ms. */
void waiter_send_release(struct waiter *w, int64_t limit_ms);

/* Act on the answer to a request for the lock. */
void waiter_handle_answer(struct waiter *w, const struct answer *answer);

/* --- waiter_retry.c -------------------------------------------------------- */

/* Act on a request that has failed, or a connection that broke.  arg is the waiter. */
void waiter_on_failed(void *arg, enum server_failure why, const struct fault *fault);

/* A try has failed, because of `fault`.  If no other try is allowed, end the wait.  Otherwise warn
 * the user, pause, and try again.  `broke` means that an open
 * connection was lost.  A waiter in the queue then does not warn at once, since the next try often
 * succeeds. */
void waiter_retry_or_give_up(struct waiter *w, const struct fault *fault,
    bool broke);

/* The pause after a failure has ended: ask for the lock again.  But if a request has timed out,
 * first send a release for its token. */
void waiter_try_again_after_failure(struct waiter *w);

/* Act on the answer to the release that waiter_try_again_after_failure has sent. */
void waiter_retry_after_releasing_old_token(struct waiter *w, const struct answer *answer);

#endif
