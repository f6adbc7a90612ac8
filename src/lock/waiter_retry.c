/* SPDX-License-Identifier: MIT */
/*
 * waiter_retry: tries again when a request for the lock has failed, for example because the server
 * is unreachable, or has not answered in time.
 *
 * If a request times out, or the login that was sent with it fails, the server may still carry out
 * the request later, and grant the lock to a process that does not know about it.  So a release for
 * the same token follows the request on the same connection.  The next try uses a new token, so the
 * late release does not affect it.  That try also sends the ticket, a number that the server gave
 * to this waiter for its place in the queue.  So the waiter keeps this place.  If the connection
 * just breaks, the next try uses the same token.
 *
 * The old connection may have lost the release.  So before the next try, the old token is also
 * released on the new connection.
 */
#include "util/system.h"
#include "options/wait_limit.h"
#include "output/messages.h"
#include "lock/waiter_private.h"

/* Try again after a failure.  If a request has timed out, first send a release for its token.
 * After its answer, rlock asks for the lock with a new token. */
void
waiter_try_again_after_failure(struct waiter *w)
{
	w->retries++;
	if (w->token_timed_out) {
		w->state = STATE_CLEANING;
		quorum_ask(w->quorum, w->lock, LOCK_RELEASE,
		    w->cfg->command_timeout_ms, false);
	} else
		waiter_request_lock(w, waiter_choose_op_for_new_try(w));
}

/*
 * Report that the server is unreachable.  If the connection of a waiter in the queue
 * breaks, do not report that yet: the next try often succeeds, and if it fails, its error
 * explains the problem better.  But after three failures, report the problem in any case.
 */
static void
report_unreachable(struct waiter *w, const struct fault *fault, bool broke)
{
	bool queued = w->backoff.queued;

	if (w->backoff.failures == 1)
		w->reported_this_failure = false;
	if (w->reported_this_failure ||
	    (queued && broke && w->backoff.failures < 3))
		return;
	w->reported_unreachable = w->reported_this_failure = true;
	if (queued)
		message_disconnected(&w->cfg->log, fault);
	else
		message_retrying(&w->cfg->log, fault);
}

void
waiter_retry_or_give_up(struct waiter *w, const struct fault *fault, bool broke)
{
	int64_t now = system_now();
	bool retry = !w->last_try &&
	    wait_limit_allows_retry(w->cfg, now - w->started_at,
		w->holder_seen);
	int64_t pause_ms =
	    backoff_count_failure_and_get_pause(&w->backoff, now);

	w->fault = *fault;
	if (!retry) {
		waiter_give_up_as_busy_or_failed(w);
		return;
	}
	report_unreachable(w, fault, broke);
	w->state = STATE_PAUSING;
	loop_timer_set(w->loop, &w->timer, system_time_plus(now, pause_ms));
}

/* The server has answered the release for a token whose request timed out.  After a temporary
 * error, repeat the release: the old token may still hold the lock, and this waiter would have to
 * wait until it expires.  Otherwise ask for the lock with a new token. */
void
waiter_retry_after_releasing_old_token(struct waiter *w,
    const struct answer *answer)
{
	if (answer->verdict == VERDICT_ERROR &&
	    answer->fault.code == FAULT_UNAVAILABLE) {
		waiter_retry_or_give_up(w, &answer->fault, false);
		return;
	}
	if (waiter_make_token(w) == 0)
		waiter_request_lock(w, waiter_choose_op_for_new_try(w));
	else
		waiter_give_up_now(w, OUTCOME_ERROR);
}

/* A request for the lock has failed, but the server may still grant the lock.  Prevent that, or
 * make sure that the lock is released, either now or when the waiter gives up. */
static void
guard_against_late_grant(struct waiter *w, enum server_failure why)
{
	switch (why) {
	case SERVER_NOT_CONNECTED:
		/* Nothing was sent.  Disconnect, so that the request cannot be sent later. */
		quorum_disconnect(w->quorum);
		break;
	case SERVER_BROKEN:
	case SERVER_LOGIN:
		/* The request may have been carried out, even if the connection broke or the login
		 * that was sent with it failed.  So the token has to be released later. */
		w->token_may_exist = true;
		break;
	case SERVER_TIMEOUT:
		/* Send two releases.  The fast one fits into one packet, so it most likely arrives
		 * even if this process ends soon.  The full one also grants the lock to the next
		 * waiter. */
		quorum_release_fast_if_unanswered(w->quorum, w->lock);
		quorum_release_and_disconnect(w->quorum, w->lock);
		w->token_may_exist = w->token_timed_out = true;
		break;
	}
}

/* The server has refused the password.  Perhaps somebody is just replacing it, and has changed
 * it on the server but not yet in --password-file, or the other way round.  So a waiter that has a
 * place in the queue tries again. */
static bool
should_retry_refused_login(const struct waiter *w)
{
	return w->backoff.queued && w->cfg->password_file != NULL;
}

/* A request has failed, or the connection of an idle waiter broke.  Try again, or give up. */
void
waiter_on_failed(void *arg, enum server_failure why, const struct fault *fault)
{
	struct waiter *w = arg;

	if (w->state == STATE_OVER)
		return;
	if (w->state == STATE_LEAVING) {
		waiter_give_up_now(w, w->end);
		return;
	}
	if (fault->code == FAULT_SYSTEM ||
	    (why == SERVER_LOGIN && fault->code != FAULT_UNAVAILABLE &&
		!should_retry_refused_login(w)) ||
	    (why == SERVER_NOT_CONNECTED && !w->backoff.queued &&
		(fault->code == FAULT_REFUSED || fault->code == FAULT_UNFIT))) {
		guard_against_late_grant(w, why);
		w->fault = *fault;
		waiter_release_and_give_up(w, OUTCOME_ERROR);
		return;
	}
	/* The server may still carry out the request and grant the lock, even after a failed login.
	 * So treat a failed login like a timeout: send a release, and disconnect. */
	guard_against_late_grant(w, why == SERVER_LOGIN ? SERVER_TIMEOUT : why);
	if (wait_limit_is_single_try(w->cfg) &&
	    (why == SERVER_TIMEOUT ||
		(why == SERVER_BROKEN &&
		    quorum_answered_last_login(w->quorum)))) {
		/* The server was reached, but has not answered the request for the lock.  With -n,
		 * give up now, instead of trying again for the time of --connect-timeout. */
		w->fault = *fault;
		waiter_give_up_as_busy_or_failed(w);
		return;
	}
	waiter_retry_or_give_up(w, fault, why == SERVER_BROKEN);
}
