/* SPDX-License-Identifier: MIT */
/*
 * waiter_answer: chooses the requests for the lock, and acts on their answers.
 */
#include <string.h>

#include "util/system.h"
#include "options/wait_limit.h"
#include "protocol/lease_times.h"
#include "output/messages.h"
#include "lock/waiter_private.h"

/* --- requests -------------------------------------------------------------- */

/* Give the waiter a new token, and forget what is known about the old one. */
int
waiter_make_token(struct waiter *w)
{
	w->token_used = w->token_may_exist = w->token_timed_out = false;
	lock_clear_held_slot_and_fence(w->lock);
	if (token_make(w->self, w->lock->keys.lock, w->lock->token) == 0)
		return 0;
	return fault_set(&w->fault, FAULT_SYSTEM, 0,
	    "cannot get random numbers from the system");
}

/* Choose the request for the full acquire script, which, unlike the fast one, can put the waiter in
 * the queue. */
enum lock_op
waiter_choose_full_op(const struct waiter *w)
{
	/* Do not enter the queue if there is only one try (-n).  Several independent servers have
	 * no common queue that the waiter could enter. */
	if (wait_limit_is_single_try(w->cfg) || w->cfg->server_count > 1)
		return LOCK_ACQUIRE_NOW;
	return w->cannot_subscribe ? LOCK_ACQUIRE_POLLING :
				     LOCK_ACQUIRE_OR_QUEUE;
}

enum lock_op
waiter_choose_op_for_new_try(const struct waiter *w)
{
	/* The lock is usually free, so the first request of a new token does not enter the queue,
	 * unless the waiter was in it before.  With --supersede it does enter: the waiter needs a
	 * place in the queue to replace the earlier waiters. */
	if (w->token_used || w->backoff.queued || w->lock->supersedes)
		return waiter_choose_full_op(w);
	return lock_can_acquire_fast(w->lock) ? LOCK_ACQUIRE_FAST :
						LOCK_ACQUIRE_NOW;
}

void
waiter_send_release(struct waiter *w, int64_t limit_ms)
{
	/* A request that has no answer yet may still get the lock.  The full release is long, and
	 * may not arrive if this process exits soon.  So first send the fast release, which fits
	 * into one packet. */
	quorum_release_fast_if_unanswered(w->quorum, w->lock);
	quorum_ask(w->quorum, w->lock, LOCK_RELEASE, limit_ms, true);
}

/* Is it possible that the server has this waiter as a holder or in the queue?  If so, the waiter
 * has to send a release before it gives up. */
bool
waiter_needs_release(const struct waiter *w)
{
	return w->token_may_exist ||
	    (w->state == STATE_ASKING && quorum_has_sent_anything(w->quorum));
}

/* --- answers --------------------------------------------------------------- */

/* Tell the user and handlers->waits that somebody else holds the lock, but only the first time. */
static void
report_waiting_once(struct waiter *w)
{
	if (w->reported_waiting)
		return;
	w->reported_waiting = true;
	message_waiting(&w->cfg->log, w->holder);
	w->handlers->waits(w->arg);
}

/*
 * There are several servers, and no majority has granted the lock.  They have no common queue,
 * so try again after a random pause.  The next try needs a new token: redis/quorum is still
 * releasing the old one on the servers that did grant the lock, and a late release must not
 * remove the lock that the next try acquires.
 */
static void
retry_vote_or_give_up(struct waiter *w)
{
	if (wait_limit_is_single_try(w->cfg) || w->last_try) {
		w->token_may_exist = true;
		waiter_release_and_give_up(w, OUTCOME_BUSY);
		return;
	}
	if (waiter_make_token(w) == -1) {
		waiter_give_up_now(w, OUTCOME_ERROR);
		return;
	}
	report_waiting_once(w);
	waiter_ask_later_or_give_up(w, -1, 0);
}

/* The server has put this waiter in the queue.  The first time, report that it has to wait.  Then
 * wait for a message from the server, or until it is time to ask again. */
static void
report_and_wait_in_queue(struct waiter *w, const struct answer *answer)
{
	/* Report the next failure of the server, even if one was already reported before this
	 * waiter entered the queue. */
	if (!w->backoff.queued)
		w->reported_this_failure = false;
	report_waiting_once(w);
	w->backoff.queued = true;
	waiter_ask_later_or_give_up(w, answer->foreign ? -1 : answer->left_ms,
	    answer->rank);
}

static void
handle_lock_held(struct waiter *w, const struct answer *answer)
{
	bool joined = answer->op == LOCK_ACQUIRE_OR_QUEUE ||
	    answer->op == LOCK_ACQUIRE_QUEUED ||
	    answer->op == LOCK_ACQUIRE_POLLING;

	w->holder_seen = true;
	/* last_try is set when the deadline has passed.  But without -w, that deadline may have
	 * been --connect-timeout, which no longer applies now that the server has reported a
	 * holder.  If the new deadline is in the future, go on waiting. */
	if (wait_limit_ends_at(w->cfg, w->started_at, w->holder_seen, false) >
	    system_now())
		w->last_try = false;
	/* Record that the server works.  If it keeps working for a while, the pauses after failures
	 * become short again. */
	backoff_note_server_works(&w->backoff, system_now());
	w->token_may_exist = joined;
	if (answer->holder[0] != '\0')
		memcpy(w->holder, answer->holder, sizeof(w->holder));
	if (answer->endless && !w->reported_endless &&
	    !endpoint_is_serverless(&w->cfg->endpoint)) {
		w->reported_endless = true;
		message_no_expiry(&w->cfg->log, w->holder);
	}
	if (w->cfg->server_count > 1)
		retry_vote_or_give_up(w);
	else if (wait_limit_is_single_try(w->cfg))
		waiter_give_up_now(w, OUTCOME_BUSY);
	else if (w->last_try)
		waiter_release_and_give_up(w, OUTCOME_BUSY);
	else {
		waiter_set_deadline(w, false);
		if (joined)
			report_and_wait_in_queue(w, answer);
		else
			waiter_send_full_request(w);
	}
}

static void
handle_lock_granted(struct waiter *w, int64_t sent_at)
{
	struct lease_times lease = lease_times_for_run(w->cfg, sent_at);
	struct fault fault;

	w->token_may_exist = true;
	/* If the answer took so long that the lease has nearly expired, there is no time to run a
	 * command.  So treat this try as failed. */
	if (system_now() >= lease.stop_at) {
		fault_set(&fault, FAULT_UNAVAILABLE, 0,
		    "%s: the answer took too long for such a short lease (use a longer -t)",
		    w->cfg->display_name);
		waiter_retry_or_give_up(w, &fault, false);
		return;
	}
	waiter_end_with_lock(w, sent_at);
}

static void
handle_error(struct waiter *w, const struct answer *answer)
{
	/* Try again if the server is unavailable.  A waiter that has entered the queue also tries
	 * again if the server refuses writes (FAULT_UNFIT), as after a failover or with a full
	 * disk, unless answer->final says that another try would not help. */
	if (answer->fault.code == FAULT_UNAVAILABLE ||
	    (w->backoff.queued && answer->fault.code == FAULT_UNFIT &&
		!answer->final)) {
		waiter_retry_or_give_up(w, &answer->fault, false);
		return;
	}
	/* A waiter in the queue has subscribed to a channel.  If the Redis user lacks the
	 * permission to UNSUBSCRIBE, the server runs no more scripts on this connection.  So
	 * send the release on a new one. */
	if (w->backoff.queued)
		quorum_disconnect(w->quorum);
	w->fault = answer->fault;
	waiter_release_and_give_up(w, OUTCOME_ERROR);
}

void
waiter_handle_answer(struct waiter *w, const struct answer *answer)
{
	struct fault fault;

	if (answer->subscribe_error != NULL && !w->cannot_subscribe) {
		w->cannot_subscribe = true;
		(void)server_error_explain(answer->subscribe_error, &fault);
		message_waiting_by_polling(&w->cfg->log, &fault);
	}
	if (answer->verdict != VERDICT_ERROR) {
		if (w->reported_unreachable)
			message_reconnected(&w->cfg->log);
		w->reported_unreachable = false;
	}
	switch (answer->verdict) {
	case VERDICT_OK:
		handle_lock_granted(w, answer->sent_at);
		break;
	case VERDICT_ASK_AGAIN:
		/* With --supersede, this answer means that the server has put the waiter in the
		   queue.  So the waiter has to send a release if it gives up. */
		w->token_may_exist = w->lock->supersedes;
		waiter_send_full_request(w);
		break;
	case VERDICT_HELD:
		handle_lock_held(w, answer);
		break;
	case VERDICT_DONE:
		w->holder[0] = '\0';
		message_format_already_done(&w->fault,
		    w->cfg->every_ms > 0 ? "--every" : "--once",
		    answer->marker);
		waiter_give_up_now(w, OUTCOME_SKIPPED);
		break;
	case VERDICT_SUPERSEDED:
		memcpy(w->holder, answer->holder, sizeof(w->holder));
		message_format_superseded(&w->fault, w->holder);
		/* The server may have granted the lock to this waiter a moment ago, so release
		   it. */
		waiter_release_and_give_up(w, OUTCOME_SUPERSEDED);
		break;
	case VERDICT_ERROR:
		handle_error(w, answer);
		break;
	case VERDICT_FREE:
		break; /* never the answer to a request for the lock */
	}
}
