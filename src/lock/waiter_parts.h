/* SPDX-License-Identifier: MIT */
/*
 * waiter_parts: what waiter.c and waiter_answer.c share.  No other file may include this.
 */
#ifndef RLOCK_WAITER_PARTS_H
#define RLOCK_WAITER_PARTS_H

#include "lock/backoff.h"
#include "lock/waiter.h"

enum state {
	STATE_ASKING,	/* waiting for the answer to a request for the lock */
	STATE_QUEUED,	/* waiting for a message, or for the time to ask again */
	STATE_PAUSING,	/* after a failure, before the next try */
	STATE_CLEANING, /* releasing an abandoned token, before the next try */
	STATE_LEAVING,	/* releasing the token, before the wait ends */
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
	struct backoff backoff;
	struct loop_timer timer;    /* for the next request */
	struct loop_timer deadline; /* when the time to wait is over */
	int64_t retries;
	bool last_try; /* the time to wait is over: give up if this try fails */
	char holder[TOKEN_MAX];
	struct fault fault; /* the last failure */

	/* What the server may know about the token. */
	bool token_used;	/* a request for the lock has contained it */
	bool token_may_exist;	/* it may hold the lock, or be in the queue */
	bool token_timed_out;	/* a request got no answer: release this token, and
				   use a new one */
	bool cannot_subscribe; /* the server refuses SUBSCRIBE, so poll */

	/* Which events were reported, so that they are not repeated. */
	bool reported_unreachable;  /* the caller was told, and has to be told when
					the server answers again */
	bool reported_this_failure; /* the failure that still goes on */
	bool reported_waiting;	    /* WAITER_WAITS, with several servers */
	bool reported_endless;	    /* WAITER_NO_EXPIRY */

	/* What handlers->ended will get. */
	enum waiter_end end;
	int64_t sent_at;
};

/* --- waiter.c -------------------------------------------------------------- */

/* End the wait, and report that. */
void waiter_end_now(struct waiter *w, enum waiter_end end);

/* Like waiter_end_now, but if the server may know the token, release the token first. */
void waiter_release_and_end(struct waiter *w, enum waiter_end end);

/* Ask for the lock, and enter the queue if somebody else holds it.  A waiter that is in the
 * queue keeps its place. */
void waiter_send_full_request(struct waiter *w);

/* Wait for a message from the server, or until it is time to ask again.  The holder's lease
 * expires in left_ms (-1: never), and `ahead` other waiters come first. */
void waiter_wait_to_ask_again(struct waiter *w, int64_t left_ms, int64_t ahead);

/* Set the timer that ends the wait.  `ignore_retry_limit` is set for a waiter that polls: -r then
 * limits the number of its tries instead of the time, but -w still limits the time. */
void waiter_set_deadline(struct waiter *w, bool ignore_retry_limit);

/* A try has failed, because of `fault`: pause, and then try again.  `broke` says whether
 * a connection broke. */
void waiter_retry_or_give_up(struct waiter *w, const struct fault *fault,
    bool broke);

/* --- waiter_answer.c ------------------------------------------------------- */

/* Make a new token, which keeps the place in the queue.  Returns 0, or -1 and w->fault if the
 * system has no random numbers. */
int waiter_make_token(struct waiter *w);

/* Which request a new try begins with.  Usually this is the short script, which cannot queue. */
enum lock_op waiter_choose_op_for_new_try(const struct waiter *w);

/* Which request to send when somebody else holds the lock. */
enum lock_op waiter_choose_full_op(const struct waiter *w);

void waiter_send_request(struct waiter *w, enum lock_op op);

/* May the server know the token, so that it has to be released before the wait ends? */
bool waiter_needs_release(const struct waiter *w);

/* A request has failed, but the server may still carry it out, and grant the lock to this waiter.
 * Make sure that the lock is then released: now, if there was no answer in time, and otherwise
 * before the wait ends. */
void waiter_prevent_late_grant(struct waiter *w, enum server_failure why);

/* Release the lock if the server has granted it, and leave the queue.  The answer, or a
 * failure, comes within limit_ms. */
void waiter_send_release(struct waiter *w, int64_t limit_ms);

/* Act on the answer to a request for the lock. */
void waiter_handle_answer(struct waiter *w, const struct answer *answer);

#endif
