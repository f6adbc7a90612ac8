/* SPDX-License-Identifier: MIT */
/*
 * quorum_ask_server: sends requests to one of several servers, and turns its answer,
 * or its failure, into a vote.  majority.c counts the votes.
 *
 * A "member" is one of the servers.  A "round" is one question to all of them.
 */
#include "redis/quorum_parts.h"

#include <string.h>

#include "util/system.h"

/* Returns where this server's vote in the current round is stored. */
enum vote *
member_vote(const struct member *m)
{
	return &m->quorum->votes[m - m->quorum->members];
}

/* Send the request `op` to this server.  If outside_round is set, the answer is not a vote. */
void
member_ask(struct member *m, enum lock_op op, bool outside_round)
{
	m->op = op;
	m->outside_round = outside_round;
	if (m->silent_since == 0)
		m->silent_since = system_now();
	server_ask(m->server, &m->lock, op, m->limit_ms, op != LOCK_STATUS);
	if (op == LOCK_ACQUIRE_FAST || op == LOCK_ACQUIRE_NOW) {
		m->maybe_granted = true;
		m->unanswered = false;
		lock_mark_held_slot_unknown(&m->lock);
	}
}

void
member_ask_release(struct member *m, bool outside_round)
{
	member_ask(m,
	    lock_can_release_fast(&m->lock) ? LOCK_RELEASE_FAST : LOCK_RELEASE,
	    outside_round);
}

/* Send a release to a server that has granted the lock, or may have done so.  The answer is not a
 * vote. */
void
member_release_possible_grant(struct member *m)
{
	/* If the request for the lock has no answer yet, first send the fast release script.  It
	 * fits into one packet, so it is likely to arrive even if rlock exits soon.  Skip it if the
	 * lock has to stay held for --min-hold: the fast script would delete the lock. */
	if (m->lock.release.min_hold_left_ms == 0)
		server_release_fast_if_unanswered(m->server, &m->lock);
	if (m->unanswered)
		server_release_and_disconnect(m->server, &m->lock);
	else
		member_ask_release(m, true);
	m->granted = m->maybe_granted = m->unanswered = false;
}

/* Store this server's fault as the reason to report if the round fails, unless a reason is stored
 * already.  Put the server's URL in front of the text, unless has_url says it is there. */
void
quorum_note_first_fault(struct member *m, const struct fault *fault,
    bool has_url)
{
	struct quorum *q = m->quorum;

	if (q->fault.code != FAULT_NONE)
		return;
	q->fault = *fault;
	if (!has_url)
		fault_prefix(&q->fault, "%s", m->endpoint->display_name);
}

static void
note_holder(struct member *m, const struct answer *a)
{
	struct quorum *q = m->quorum;

	if (a->holder[0] == '\0')
		return;
	memcpy(q->holder, a->holder, sizeof(q->holder));
	q->endless = a->endless;
}

/* Note an error by which this server has rejected a request, such as a wrong password, so that the
 * user can be warned.  has_url says that the text already begins with the server's URL. */
static void
note_refusal(struct member *m, const struct fault *fault, bool has_url)
{
	m->refusal = *fault;
	if (!has_url)
		fault_prefix(&m->refusal, "%s", m->endpoint->display_name);
}

/* Store this server's vote, and end the round if the votes so far decide it. */
static void
cast_vote(struct member *m, enum vote vote)
{
	*member_vote(m) = vote;
	if (m->quorum->asking)
		quorum_end_round_if_decided(m->quorum);
}

/* Make the round fail with this fault as soon as cast_vote is called, whatever the other servers
 * answer.  This is for errors that only the user can correct. */
static void
fail_round_at_next_vote(struct member *m, const struct fault *fault)
{
	struct quorum *q = m->quorum;

	if (!q->asking)
		return;
	q->fault.code = FAULT_NONE;
	quorum_note_first_fault(m, fault, false);
	q->fault_ends_round = true;
}

/* Each try uses a new token.  If the server says that this token holds the lock already, it has
 * received the same request through another URL: two URLs name the same server. */
static bool
is_same_server_twice(const struct member *m, const struct answer *a)
{
	return m->op == LOCK_ACQUIRE_FAST &&
	    strcmp(a->holder, m->lock.token) == 0;
}

static void
handle_acquire_answer(struct member *m, const struct answer *a)
{
	struct fault fault;

	m->granted = a->verdict == VERDICT_OK;
	switch (a->verdict) {
	case VERDICT_OK:
		m->maybe_granted = false;
		cast_vote(m, VOTE_OK);
		break;
	case VERDICT_ASK_AGAIN:
		member_ask(m, LOCK_ACQUIRE_NOW, !m->quorum->asking);
		break;
	case VERDICT_HELD:
		m->maybe_granted = false;
		if (is_same_server_twice(m, a)) {
			fault_set(&fault, FAULT_UNFIT, 0,
			    "this is the same server as another one in the list (the servers must be independent)");
			note_refusal(m, &fault, false);
			fail_round_at_next_vote(m, &fault);
			cast_vote(m, VOTE_REFUSED);
			break;
		}
		note_holder(m, a);
		cast_vote(m, VOTE_HELD);
		break;
	case VERDICT_ERROR:
		/* If the Redis user lacks a permission, the script may have failed halfway, after
		 * it had acquired the lock. */
		m->maybe_granted = a->fault.code == FAULT_REFUSED;
		quorum_note_first_fault(m, &a->fault, false);
		/* FAULT_USAGE means a deadlock: the holder's command has started this run, so the
		 * holder does not release the lock until this run ends. */
		if (a->fault.code == FAULT_USAGE)
			fail_round_at_next_vote(m, &a->fault);
		if (a->fault.code != FAULT_UNAVAILABLE)
			note_refusal(m, &a->fault, false);
		cast_vote(m,
		    a->fault.code == FAULT_UNAVAILABLE ? VOTE_UNREACHABLE :
							 VOTE_REFUSED);
		break;
	case VERDICT_FREE:
	case VERDICT_DONE:
	case VERDICT_SUPERSEDED:
		/* These are never the answer to a request for the lock: VERDICT_FREE answers
		   only a renewal or a release, and rlock refuses --once and --supersede with
		   several servers. */
		break;
	}
}

static void
handle_renew_answer(struct member *m, const struct answer *a)
{
	switch (a->verdict) {
	case VERDICT_OK:
		m->granted = true;
		cast_vote(m, VOTE_OK);
		break;
	case VERDICT_ASK_AGAIN:
		/* The lock has nested runs.  Ask again, with the script that supports them. */
		member_ask(m, LOCK_RENEW, false);
		break;
	case VERDICT_HELD:
		m->granted = false;
		note_holder(m, a);
		cast_vote(m, VOTE_HELD);
		break;
	case VERDICT_FREE:
		m->granted = false;
		if (m->quorum->asking)
			cast_vote(m, VOTE_FREE);
		else if (quorum_count_votes(m->quorum) == VOTE_OK)
			member_acquire_missing_lock(m);
		break;
	case VERDICT_DONE:
	case VERDICT_SUPERSEDED:
	case VERDICT_ERROR:
		quorum_note_first_fault(m, &a->fault, false);
		cast_vote(m, VOTE_UNREACHABLE);
		break;
	}
}

static void
handle_release_answer(struct member *m, const struct answer *a)
{
	switch (a->verdict) {
	case VERDICT_OK:
		m->granted = false;
		m->released = true;
		cast_vote(m, VOTE_OK);
		break;
	case VERDICT_ASK_AGAIN:
		/* The script may have released the lock, and need another call only to find the
		 * next waiter.  Note such a release.  Otherwise the next answer, that this run does
		 * not hold the lock, would look like a lost lock. */
		m->released = m->released || a->released;
		member_ask(m, LOCK_RELEASE, false);
		break;
	case VERDICT_HELD:
	case VERDICT_FREE:
		m->granted = false;
		note_holder(m, a);
		cast_vote(m,
		    m->released			   ? VOTE_OK :
			a->verdict == VERDICT_HELD ? VOTE_HELD :
						     VOTE_FREE);
		break;
	case VERDICT_DONE:
	case VERDICT_SUPERSEDED:
	case VERDICT_ERROR:
		quorum_note_first_fault(m, &a->fault, false);
		cast_vote(m, VOTE_UNREACHABLE);
		break;
	}
}

/* Note whether this run holds the lock on this server now, but cast no vote.  The request was a
 * release, or a try to get the lock on this server, too, after the round had ended. */
static void
handle_answer_outside_round(struct member *m, const struct answer *a)
{
	m->outside_round = false;
	if (m->op != LOCK_ACQUIRE_NOW) {
		if (a->verdict == VERDICT_ASK_AGAIN)
			member_ask(m, LOCK_RELEASE, true);
		else
			m->granted = false;
		return;
	}
	m->maybe_granted = false;
	m->granted = a->verdict == VERDICT_OK;
}

static void
member_on_answer(void *arg, const struct answer *answer)
{
	struct member *m = arg;

	m->sent_at = answer->sent_at;
	m->silent_since = m->silent_rounds = 0;
	if (answer->op == LOCK_STATUS) {
		if (answer->verdict == VERDICT_ERROR &&
		    answer->fault.code != FAULT_UNAVAILABLE)
			note_refusal(m, &answer->fault, false);
		quorum_count_status_vote(m, answer);
		return;
	}
	if (m->outside_round) {
		handle_answer_outside_round(m, answer);
		return;
	}
	switch (m->quorum->round) {
	case ROUND_ACQUIRE:
		handle_acquire_answer(m, answer);
		break;
	case ROUND_RENEW:
		handle_renew_answer(m, answer);
		break;
	case ROUND_RELEASE:
		handle_release_answer(m, answer);
		break;
	case ROUND_STATUS:
		break;
	}
}

static void
member_on_failed(void *arg, enum server_failure why, const struct fault *fault)
{
	struct member *m = arg;
	struct quorum *q = m->quorum;
	bool refused = fault->code == FAULT_REFUSED ||
	    fault->code == FAULT_UNFIT ||
	    (why == SERVER_LOGIN && fault->code != FAULT_UNAVAILABLE);

	if (why == SERVER_NOT_CONNECTED) {
		/* The request was not sent.  Close the connection, so that it is not sent
		   later. */
		server_disconnect(m->server);
		if (m->op == LOCK_ACQUIRE_FAST || m->op == LOCK_ACQUIRE_NOW)
			m->maybe_granted = false;
	} else
		m->unanswered = m->maybe_granted;
	if (m->outside_round || *member_vote(m) != VOTE_OPEN) {
		/* The failure is not a vote: the request was outside the round, or the server has
		 * voted already.  But if an idle connection broke, the server may have restarted
		 * and forgotten the lock.  Report that, so that the lock is renewed at once. */
		if (!m->outside_round && !q->asking && m->granted)
			q->handlers->failed(q->arg, why, fault);
		m->outside_round = false;
		return;
	}
	/* rlock sends the request without waiting for the answer to the login.  So if the login
	 * fails, the server may still grant the lock, as the default user or in the wrong database.
	 * That does not count as a vote, so release the lock. */
	if (why == SERVER_LOGIN && m->maybe_granted)
		member_release_possible_grant(m);
	else if (why == SERVER_LOGIN)
		server_disconnect(m->server);
	if (q->round == ROUND_RELEASE && why != SERVER_NOT_CONNECTED)
		m->released = true;
	if (refused)
		note_refusal(m, fault, why != SERVER_LOGIN);
	quorum_note_first_fault(m, fault, why != SERVER_LOGIN);
	*member_vote(m) = refused ? VOTE_REFUSED : VOTE_UNREACHABLE;
	if (!q->asking)
		return;
	if (q->round == ROUND_STATUS)
		quorum_count_status_vote(m, NULL);
	else
		quorum_end_round_if_decided(q);
}

const struct server_handlers quorum_member_handlers = {
	.answer = member_on_answer, .failed = member_on_failed
};
