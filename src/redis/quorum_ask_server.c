/* SPDX-License-Identifier: MIT */
/*
 * quorum_ask_server: sends requests to one of several servers, and turns its answer,
 * or its failure, into a vote.  majority.c counts the votes.
 *
 * A "round" is one question to all servers.
 *
 * A nested run is an rlock that a holder's command has started for the same lock.
 */
#include "redis/quorum_private.h"

#include <string.h>

#include "util/system.h"

/* Returns where this server's vote in the current round is stored. */
enum vote *
quorum_vote_of(const struct quorum_server *s)
{
	return &s->quorum->votes[s - s->quorum->servers];
}

/* Send the request `op` to this server.  If outside_round is set, the answer is not a vote. */
void
quorum_ask_server(struct quorum_server *s, enum lock_op op, bool outside_round)
{
	s->op = op;
	s->outside_round = outside_round;
	if (s->unanswered_since == 0)
		s->unanswered_since = system_now();
	server_ask(s->server, &s->lock, op, s->limit_ms, op != LOCK_STATUS);
	if (op == LOCK_ACQUIRE_FAST || op == LOCK_ACQUIRE_NOW) {
		s->maybe_granted = true;
		s->unanswered = false;
		lock_mark_held_slot_unknown(&s->lock);
	}
}

void
quorum_ask_server_to_release(struct quorum_server *s, bool outside_round)
{
	quorum_ask_server(s,
	    lock_can_release_fast(&s->lock) ? LOCK_RELEASE_FAST : LOCK_RELEASE,
	    outside_round);
}

/* Send a release to a server that has granted the lock, or may have done so.  The answer is not a
 * vote. */
void
quorum_release_on_server(struct quorum_server *s)
{
	/* If the request for the lock has no answer yet, first send the fast release script.  It
	 * fits into one packet, so it is likely to arrive even if rlock exits soon.  Skip it if the
	 * lock has to stay held for --min-hold: the fast script would delete the lock. */
	if (s->lock.release.min_hold_left_ms == 0)
		server_release_fast_if_unanswered(s->server, &s->lock);
	if (s->unanswered)
		server_release_and_disconnect(s->server, &s->lock);
	else
		quorum_ask_server_to_release(s, true);
	s->granted = s->maybe_granted = s->unanswered = false;
}

/* Store this server's fault as the reason to report if the round fails, unless a reason is stored
 * already.  Put the server's URL in front of the text, unless has_url says it is there. */
void
quorum_note_first_fault(struct quorum_server *s, const struct fault *fault,
    bool has_url)
{
	struct quorum *q = s->quorum;

	if (q->fault.code != FAULT_NONE)
		return;
	q->fault = *fault;
	if (!has_url)
		fault_prefix(&q->fault, "%s", s->endpoint->display_name);
}

static void
note_holder(struct quorum_server *s, const struct answer *a)
{
	struct quorum *q = s->quorum;

	if (a->holder[0] == '\0')
		return;
	memcpy(q->holder, a->holder, sizeof(q->holder));
	q->endless = a->endless;
}

/* Note an error by which this server has rejected a request, such as a wrong password, so that the
 * user can be warned.  has_url says that the text already begins with the server's URL. */
static void
note_refusal(struct quorum_server *s, const struct fault *fault, bool has_url)
{
	s->refusal = *fault;
	if (!has_url)
		fault_prefix(&s->refusal, "%s", s->endpoint->display_name);
}

/* Store this server's vote, and end the round if the votes so far decide it. */
static void
cast_vote(struct quorum_server *s, enum vote vote)
{
	*quorum_vote_of(s) = vote;
	if (s->quorum->asking)
		quorum_end_round_if_decided(s->quorum);
}

/* Make the round fail with this fault as soon as cast_vote is called, whatever the other servers
 * answer.  This is for errors that only the user can correct. */
static void
note_fatal_error(struct quorum_server *s, const struct fault *fault)
{
	struct quorum *q = s->quorum;

	if (!q->asking)
		return;
	q->fault.code = FAULT_NONE;
	quorum_note_first_fault(s, fault, false);
	q->fault_ends_round = true;
}

/* Each try uses a new token.  If the server says that this token holds the lock already, it has
 * received the same request through another URL: two URLs name the same server. */
static bool
is_same_server_twice(const struct quorum_server *s, const struct answer *a)
{
	return s->op == LOCK_ACQUIRE_FAST &&
	    strcmp(a->holder, s->lock.token) == 0;
}

static void
handle_acquire_answer(struct quorum_server *s, const struct answer *a)
{
	struct fault fault;

	s->granted = a->verdict == VERDICT_OK;
	switch (a->verdict) {
	case VERDICT_OK:
		s->maybe_granted = false;
		cast_vote(s, VOTE_OK);
		break;
	case VERDICT_ASK_AGAIN:
		quorum_ask_server(s, LOCK_ACQUIRE_NOW, !s->quorum->asking);
		break;
	case VERDICT_HELD:
		s->maybe_granted = false;
		if (is_same_server_twice(s, a)) {
			fault_set(&fault, FAULT_UNFIT, 0,
			    "this is the same server as another one in the list (the servers must be independent)");
			note_refusal(s, &fault, false);
			note_fatal_error(s, &fault);
			cast_vote(s, VOTE_REFUSED);
			break;
		}
		note_holder(s, a);
		cast_vote(s, VOTE_HELD);
		break;
	case VERDICT_ERROR:
		/* If the Redis user lacks a permission, the script may have failed halfway, after
		 * it had acquired the lock. */
		s->maybe_granted = a->fault.code == FAULT_REFUSED;
		quorum_note_first_fault(s, &a->fault, false);
		/* FAULT_USAGE means a deadlock: the holder's command has started this run, so the
		 * holder does not release the lock until this run ends. */
		if (a->fault.code == FAULT_USAGE)
			note_fatal_error(s, &a->fault);
		if (a->fault.code != FAULT_UNAVAILABLE)
			note_refusal(s, &a->fault, false);
		cast_vote(s,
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
handle_renew_answer(struct quorum_server *s, const struct answer *a)
{
	switch (a->verdict) {
	case VERDICT_OK:
		s->granted = true;
		cast_vote(s, VOTE_OK);
		break;
	case VERDICT_ASK_AGAIN:
		/* The lock has nested runs.  Ask again, with the script that supports them. */
		quorum_ask_server(s, LOCK_RENEW, false);
		break;
	case VERDICT_HELD:
		s->granted = false;
		note_holder(s, a);
		cast_vote(s, VOTE_HELD);
		break;
	case VERDICT_FREE:
		s->granted = false;
		if (s->quorum->asking)
			cast_vote(s, VOTE_FREE);
		else if (quorum_count_votes(s->quorum) == VOTE_OK)
			quorum_acquire_on_server(s);
		break;
	case VERDICT_DONE:
	case VERDICT_SUPERSEDED:
	case VERDICT_ERROR:
		quorum_note_first_fault(s, &a->fault, false);
		cast_vote(s, VOTE_UNREACHABLE);
		break;
	}
}

static void
handle_release_answer(struct quorum_server *s, const struct answer *a)
{
	switch (a->verdict) {
	case VERDICT_OK:
		s->granted = false;
		s->released = true;
		cast_vote(s, VOTE_OK);
		break;
	case VERDICT_ASK_AGAIN:
		/* The script may have released the lock, and need another call only to find the
		 * next waiter.  Note such a release.  Otherwise the next answer, that this run does
		 * not hold the lock, would look like a lost lock. */
		s->released = s->released || a->released;
		quorum_ask_server(s, LOCK_RELEASE, false);
		break;
	case VERDICT_HELD:
	case VERDICT_FREE:
		s->granted = false;
		note_holder(s, a);
		cast_vote(s,
		    s->released			   ? VOTE_OK :
			a->verdict == VERDICT_HELD ? VOTE_HELD :
						     VOTE_FREE);
		break;
	case VERDICT_DONE:
	case VERDICT_SUPERSEDED:
	case VERDICT_ERROR:
		quorum_note_first_fault(s, &a->fault, false);
		cast_vote(s, VOTE_UNREACHABLE);
		break;
	}
}

/* Note whether this run holds the lock on this server now, but cast no vote.  The request was a
 * release, or a try to get the lock on this server, too, after the round had ended. */
static void
handle_answer_outside_round(struct quorum_server *s, const struct answer *a)
{
	s->outside_round = false;
	if (s->op != LOCK_ACQUIRE_NOW) {
		if (a->verdict == VERDICT_ASK_AGAIN)
			quorum_ask_server(s, LOCK_RELEASE, true);
		else
			s->granted = false;
		return;
	}
	s->maybe_granted = false;
	s->granted = a->verdict == VERDICT_OK;
}

static void
quorum_on_server_answer(void *arg, const struct answer *answer)
{
	struct quorum_server *s = arg;

	s->sent_at = answer->sent_at;
	s->unanswered_since = s->unanswered_rounds = 0;
	if (answer->op == LOCK_STATUS) {
		if (answer->verdict == VERDICT_ERROR &&
		    answer->fault.code != FAULT_UNAVAILABLE)
			note_refusal(s, &answer->fault, false);
		quorum_cast_status_vote(s, answer);
		return;
	}
	if (s->outside_round) {
		handle_answer_outside_round(s, answer);
		return;
	}
	switch (s->quorum->round) {
	case ROUND_ACQUIRE:
		handle_acquire_answer(s, answer);
		break;
	case ROUND_RENEW:
		handle_renew_answer(s, answer);
		break;
	case ROUND_RELEASE:
		handle_release_answer(s, answer);
		break;
	case ROUND_STATUS:
		break;
	}
}

static void
quorum_on_server_failed(void *arg, enum server_failure why,
    const struct fault *fault)
{
	struct quorum_server *s = arg;
	struct quorum *q = s->quorum;
	bool refused = fault->code == FAULT_REFUSED ||
	    fault->code == FAULT_UNFIT ||
	    (why == SERVER_LOGIN && fault->code != FAULT_UNAVAILABLE);

	if (why == SERVER_NOT_CONNECTED) {
		/* The request was not sent.  Close the connection, so that it is not sent
		   later. */
		server_disconnect(s->server);
		if (s->op == LOCK_ACQUIRE_FAST || s->op == LOCK_ACQUIRE_NOW)
			s->maybe_granted = false;
	} else
		s->unanswered = s->maybe_granted;
	if (s->outside_round || *quorum_vote_of(s) != VOTE_OPEN) {
		/* The failure is not a vote: the request was outside the round, or the server has
		 * voted already.  But if an idle connection broke, the server may have restarted
		 * and forgotten the lock.  Report that, so that the lock is renewed at once. */
		if (!s->outside_round && !q->asking && s->granted)
			q->handlers->failed(q->arg, why, fault);
		s->outside_round = false;
		return;
	}
	/* rlock sends the request without waiting for the answer to the login.  So if the login
	 * fails, the server may still grant the lock, as the default user or in the wrong database.
	 * rlock cannot use such a grant, so release the lock. */
	if (why == SERVER_LOGIN && s->maybe_granted)
		quorum_release_on_server(s);
	else if (why == SERVER_LOGIN)
		server_disconnect(s->server);
	if (q->round == ROUND_RELEASE && why != SERVER_NOT_CONNECTED)
		s->released = true;
	if (refused)
		note_refusal(s, fault, why != SERVER_LOGIN);
	quorum_note_first_fault(s, fault, why != SERVER_LOGIN);
	*quorum_vote_of(s) = refused ? VOTE_REFUSED : VOTE_UNREACHABLE;
	if (!q->asking)
		return;
	if (q->round == ROUND_STATUS)
		quorum_cast_status_vote(s, NULL);
	else
		quorum_end_round_if_decided(q);
}

const struct server_handlers quorum_server_handlers = {
	.answer = quorum_on_server_answer, .failed = quorum_on_server_failed
};
