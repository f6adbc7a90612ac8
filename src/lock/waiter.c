/* SPDX-License-Identifier: MIT */
/*
 * waiter: decides when to ask for the lock, when to ask again, and when to give up.
 * waiter_answer.c chooses the requests and acts on the answers, and waiter_retry.c on failures.
 */
#include "lock/waiter.h"

#include <stdlib.h>

#include "util/system.h"
#include "options/wait_limit.h"
#include "protocol/answer.h"
#include "output/messages.h"
#include "lock/waiter_private.h"

/* When a waiter stops waiting, it sends a release, so that it leaves the queue.  This is how long
 * it waits for the answer. */
#define LEAVE_MS 300

/* How long the last try may take, after the time to wait is over. */
#define LAST_TRY_MS 300

/* --- ending the wait ------------------------------------------------------- */

static void
end_without_callback(struct waiter *w)
{
	w->state = STATE_OVER;
	quorum_cancel_question(w->quorum);
	loop_timer_clear(w->loop, &w->timer);
	loop_timer_clear(w->loop, &w->deadline);
}

/* The server has granted the lock, in answer to a request that was sent at sent_at. */
void
waiter_end_with_lock(struct waiter *w, int64_t sent_at)
{
	end_without_callback(w);
	w->handlers->acquired(w->arg, sent_at);
}

/* End the wait without the lock, and without sending a release.  Tell handlers->gave_up why. */
void
waiter_give_up_now(struct waiter *w, enum outcome_kind end)
{
	end_without_callback(w);
	if (end == OUTCOME_BUSY)
		message_format_busy(&w->fault, w->holder,
		    backoff_last_try_failed(&w->backoff) ? &w->fault : NULL);
	w->handlers->gave_up(w->arg, end, &w->fault);
}

/* End the wait.  If this waiter may hold the lock or be in the queue, first send a release. */
void
waiter_release_and_give_up(struct waiter *w, enum outcome_kind end)
{
	if (!waiter_needs_release(w)) {
		quorum_disconnect(w->quorum); /* drop any unsent request */
		waiter_give_up_now(w, end);
		return;
	}
	w->end = end;
	w->state = STATE_LEAVING;
	loop_timer_clear(w->loop, &w->timer);
	loop_timer_clear(w->loop, &w->deadline);
	waiter_send_release(w, LEAVE_MS);
}

/* The time to wait is over, or the user allows no more tries. */
void
waiter_give_up_as_busy_or_failed(struct waiter *w)
{
	waiter_release_and_give_up(w,
	    w->holder_seen ? OUTCOME_BUSY : OUTCOME_ERROR);
}

/* --- asking for the lock --------------------------------------------------- */

void
waiter_request_lock(struct waiter *w, enum lock_op op)
{
	w->state = STATE_ASKING;
	loop_timer_clear(w->loop, &w->timer);
	w->token_used = true;
	w->lock->asking_ms = system_now() - w->lock->first_asked_at;
	quorum_ask(w->quorum, w->lock, op, w->cfg->command_timeout_ms, false);
	lock_mark_held_slot_unknown(w->lock);
}

/* Ask for the lock with the full script.  Unlike the fast one, it can put a waiter in the queue. */
void
waiter_send_full_request(struct waiter *w)
{
	waiter_request_lock(w, waiter_choose_full_op(w));
}

/* Ask for the lock again on the same connection.  If this waiter is missing from the queue, the
 * server has probably lost the queue, and the script notifies all waiters to ask again. */
static void
ask_again_while_queued(struct waiter *w)
{
	enum lock_op op = waiter_choose_full_op(w);

	w->retries++;
	waiter_request_lock(w,
	    op == LOCK_ACQUIRE_OR_QUEUE ? LOCK_ACQUIRE_QUEUED : op);
}

static void
poll_later_or_give_up(struct waiter *w)
{
	int64_t ms = backoff_count_poll_and_get_pause(&w->backoff);

	if (ms < 0)
		waiter_give_up_as_busy_or_failed(w);
	else
		loop_timer_set(w->loop, &w->timer, system_now_plus(ms));
}

/* Set the timer for the next request, or give up if polling has used up the retries.  The holder's
 * lease expires in left_ms, and `ahead` waiters come before this one. */
void
waiter_ask_later_or_give_up(struct waiter *w, int64_t left_ms, int64_t ahead)
{
	w->state = STATE_QUEUED;
	/* Poll if rlock cannot rely on a message when the lock becomes free.  Either this waiter
	 * cannot subscribe, or it is first in the queue and does not know when the lock expires
	 * (left_ms < 0), for example because the holder is another program.  With several servers,
	 * which have no queue, left_ms is always -1 and `ahead` is 0. */
	if (w->cannot_subscribe || (left_ms < 0 && ahead == 0)) {
		waiter_set_deadline(w, true);
		poll_later_or_give_up(w);
		return;
	}
	w->backoff.polls_in_a_row = 0;
	loop_timer_set(w->loop, &w->timer,
	    system_now_plus(backoff_pause_in_queue_ms(left_ms, ahead,
		system_random_below(100))));
}

/* --- events ---------------------------------------------------------------- */

/* Set the timer that ends the wait.  With ignore_retry_limit, --retries does not affect it. */
void
waiter_set_deadline(struct waiter *w, bool ignore_retry_limit)
{
	loop_timer_set(w->loop, &w->deadline,
	    wait_limit_ends_at(w->cfg, w->started_at, w->holder_seen,
		ignore_retry_limit));
}

static void
waiter_try_last_time_or_end(void *arg)
{
	struct waiter *w = arg;

	/* With -n (do not wait for the lock), the deadline applies only to connecting.  Once the
	 * request is sent, wait for its answer, which has a timeout of its own. */
	if (wait_limit_is_single_try(w->cfg) && w->state == STATE_ASKING &&
	    quorum_has_sent_anything(w->quorum))
		return;
	/* Ask one last time: the lock may be free, even if no message has said so. */
	if (!w->last_try && !wait_limit_is_single_try(w->cfg)) {
		w->last_try = true;
		loop_timer_set(w->loop, &w->deadline,
		    system_now_plus(LAST_TRY_MS));
		if (w->state == STATE_QUEUED)
			waiter_send_full_request(w);
		else if (w->state == STATE_PAUSING)
			waiter_try_again_after_failure(w);
		return;
	}
	/* The wait has timed out.  If an earlier try has failed and the server has not answered
	   since, keep that error: it says more than "timeout". */
	if (!backoff_last_try_failed(&w->backoff))
		fault_set(&w->fault, FAULT_UNAVAILABLE, 0, "%s: %s",
		    w->cfg->display_name, quorum_timeout_reason(w->quorum));
	/* Count this try as failed, so that waiter_give_up_now reports w->fault.  Ignore the
	 * result, the pause before the next try: there is no next try. */
	(void)backoff_count_failure_and_get_pause(&w->backoff, system_now());
	waiter_give_up_as_busy_or_failed(w);
}

static void
waiter_on_answer(void *arg, const struct answer *answer)
{
	struct waiter *w = arg;

	switch (w->state) {
	case STATE_ASKING:
		waiter_handle_answer(w, answer);
		break;
	case STATE_CLEANING:
		waiter_retry_after_releasing_old_token(w, answer);
		break;
	case STATE_LEAVING:
		/* The release script checks only a limited number of waiters in its search for a
		   live one to grant the lock to.  If it has not finished, run it again. */
		if (answer->verdict == VERDICT_ASK_AGAIN)
			waiter_send_release(w, LEAVE_MS);
		else
			waiter_give_up_now(w, w->end);
		break;
	case STATE_QUEUED:
	case STATE_PAUSING:
	case STATE_OVER:
		break; /* a late answer, which does not matter any more */
	}
}

static void
waiter_on_message(void *arg, const char *text, size_t len)
{
	struct waiter *w = arg;
	int64_t left_ms;

	/* A message matters only while the waiter is idle in the queue.  Otherwise the wait has
	 * ended, or the answer to the current or next request will be more recent. */
	if (w->state != STATE_QUEUED)
		return;
	switch (answer_parse_notification(w->lock, text, len, &left_ms)) {
	case MESSAGE_FIRST:
		waiter_ask_later_or_give_up(w, left_ms, 0);
		break;
	case MESSAGE_GRANT:
		/* The server has granted the lock to this waiter, but only for 2 seconds, which may
		 * be over.  Ask for the lock, to confirm the grant and get the full lease. */
		waiter_request_lock(w, LOCK_ACQUIRE_NOW);
		break;
	case MESSAGE_ASK:
		waiter_send_full_request(w);
		break;
	}
}

static void
waiter_on_timer(void *arg)
{
	struct waiter *w = arg;

	switch (w->state) {
	case STATE_QUEUED:
		ask_again_while_queued(w);
		break;
	case STATE_PAUSING:
		waiter_try_again_after_failure(w);
		break;
	case STATE_OVER:
		/* waiter_cancel has set this timer to report the end. */
		waiter_give_up_now(w, w->end);
		break;
	case STATE_ASKING:
	case STATE_CLEANING:
	case STATE_LEAVING:
		/* A request is under way.  If it times out, waiter_on_failed is called. */
		break;
	}
}

/* --- the functions of waiter.h --------------------------------------------- */

struct waiter *
waiter_new(struct loop *loop, const struct config *cfg, struct quorum *quorum,
    struct lock *lock, const struct token_holder *self,
    const struct waiter_handlers *handlers, void *arg, struct fault *fault)
{
	struct waiter *w = calloc(1, sizeof(*w));

	if (w == NULL) {
		fault_set_no_memory(fault);
		return NULL;
	}
	w->loop = loop;
	w->cfg = cfg;
	w->quorum = quorum;
	w->lock = lock;
	w->self = self;
	w->handlers = handlers;
	w->arg = arg;
	w->state = STATE_PAUSING;
	loop_timer_init(&w->timer, waiter_on_timer, w);
	loop_timer_init(&w->deadline, waiter_try_last_time_or_end, w);
	if (waiter_make_token(w) == 0)
		return w;
	*fault = w->fault;
	free(w);
	return NULL;
}

void
waiter_free(struct waiter *w)
{
	if (w == NULL)
		return;
	loop_timer_clear(w->loop, &w->timer);
	loop_timer_clear(w->loop, &w->deadline);
	free(w);
}

void
waiter_start(struct waiter *w)
{
	static const struct server_handlers handlers = { .answer =
							     waiter_on_answer,
		.message = waiter_on_message,
		.failed = waiter_on_failed };

	w->started_at = system_now();
	w->backoff = (struct backoff) { .cfg = w->cfg };
	quorum_set_handlers(w->quorum, &handlers, w);
	waiter_set_deadline(w, false);
	waiter_request_lock(w, waiter_choose_op_for_new_try(w));
}

void
waiter_cancel(struct waiter *w)
{
	if (w->state == STATE_OVER || w->state == STATE_LEAVING)
		w->end = OUTCOME_INTERRUPTED;
	else if (waiter_needs_release(w))
		waiter_release_and_give_up(w, OUTCOME_INTERRUPTED);
	else {
		quorum_disconnect(w->quorum);
		/* Let the timer report the end: the caller does not expect that its handler is
		   called before this function returns. */
		w->end = OUTCOME_INTERRUPTED;
		end_without_callback(w);
		loop_timer_set(w->loop, &w->timer, system_now());
	}
}

/* Returns the token of the lock's holder, or "" if none is known.  But if a newer run with
 * --supersede has ended the wait, returns that run's token. */
const char *
waiter_holder_token(const struct waiter *w)
{
	return w->holder;
}

int64_t
waiter_retry_count(const struct waiter *w)
{
	return w->retries;
}
