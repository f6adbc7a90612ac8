/* SPDX-License-Identifier: MIT */
/*
 * quorum_end_round: ends a round, which is one question to all servers, when the votes so
 * far decide the result.  Then it corrects the servers that disagree with the result: it
 * releases the lock there, or acquires it again.
 */
#include "redis/quorum_private.h"

/* Two runs that request the lock at once may each get it on some servers.  The one without a
 * majority, the rival, has normally released it there this long after the request. */
#define RIVAL_RELEASED_MS 1000

/* Release the lock on all servers that have granted it, or may have done so. */
void
quorum_release_where_maybe_granted(struct quorum *q)
{
	struct quorum_server *s;

	for (s = q->servers; s < q->servers + q->count; s++)
		if (s->granted || s->maybe_granted)
			quorum_release_on_server(s);
}

/* This run holds the lock on a majority of the servers, but not on server s: request it there. */
void
quorum_acquire_on_server(struct quorum_server *s)
{
	s->lock.has_nested_runs = false;
	quorum_ask_server(s, LOCK_ACQUIRE_NOW, true);
}

static void
acquire_where_missing(struct quorum *q)
{
	struct quorum_server *s;

	for (s = q->servers; s < q->servers + q->count; s++)
		if (*quorum_vote_of(s) == VOTE_FREE ||
		    *quorum_vote_of(s) == VOTE_NOT_ASKED)
			quorum_acquire_on_server(s);
}

/* This run has got the lock from a majority.  Any other server may have granted it to a rival run,
 * which should have released it by now.  So request the lock on those servers again. */
void
quorum_acquire_after_rival_released(void *arg)
{
	struct quorum *q = arg;
	struct quorum_server *s;

	for (s = q->servers; s < q->servers + q->count; s++)
		if (*quorum_vote_of(s) == VOTE_HELD)
			quorum_acquire_on_server(s);
}

/* The round has failed.  Call the handler `failed` with a fault that says that too few servers have
 * agreed, and why.  If one server's error alone has ended the round, pass on that error. */
void
quorum_report_failure(struct quorum *q, enum server_failure why)
{
	struct fault fault;
	int i, ours = 0, open = 0;

	q->last_round_failed = true;
	for (i = 0; i < q->count; i++) {
		ours += q->votes[i] == VOTE_OK;
		open += q->votes[i] == VOTE_OPEN;
	}
	if (q->round == ROUND_ACQUIRE && open > 0)
		fault_set(&fault, q->fault.code, 0,
		    "at most %d of %d servers can grant the lock: %s",
		    ours + open, q->count, q->fault.text);
	else if (q->round == ROUND_ACQUIRE || q->round == ROUND_RENEW)
		fault_set(&fault, q->fault.code, 0,
		    "only %d of %d servers %s the lock: %s", ours, q->count,
		    q->round == ROUND_ACQUIRE ? "granted" : "renewed",
		    q->fault.text);
	else
		fault_set(&fault, q->fault.code, 0,
		    "fewer than a majority of the %d servers answered: %s",
		    q->count, q->fault.text);
	q->handlers->failed(q->arg, why,
	    q->fault_ends_round ? &q->fault : &fault);
}

static void
report_answer(struct quorum *q, enum vote result)
{
	struct answer answer = { .op = q->round == ROUND_ACQUIRE ?
		    LOCK_ACQUIRE_NOW :
		    q->round == ROUND_RENEW ? LOCK_RENEW :
					      LOCK_RELEASE,
		.sent_at = q->sent_at };
	int i;

	/* A vote may be the late answer to a request from an earlier round.  To be safe, time the
	 * lease from the oldest request that a server has agreed to. */
	for (i = 0; i < q->count; i++)
		if (q->votes[i] == VOTE_OK &&
		    q->servers[i].sent_at < answer.sent_at)
			answer.sent_at = q->servers[i].sent_at;
	if (result == VOTE_HELD) {
		/* Report the time left on the holder's lease as unknown (-1): it may differ between
		 * the servers, and the waiter polls anyway. */
		answer_set_busy(&answer, q->holder, -1);
		answer.endless = q->endless;
	} else
		answer.verdict = result == VOTE_OK ? VERDICT_OK : VERDICT_FREE;
	if (q->round == ROUND_ACQUIRE)
		/* A lock on several servers has neither a slot nor a fencing token. */
		lock_clear_held_slot_and_fence(q->lock);
	q->handlers->answer(q->arg, &answer);
}

/* Returns the result of an acquire, renew or release round; VOTE_OPEN if it is not decided yet. */
enum vote
quorum_count_votes(const struct quorum *q)
{
	switch (q->round) {
	case ROUND_ACQUIRE:
		return q->fault_ends_round ?
		    VOTE_REFUSED :
		    majority_result_of_acquire(q->votes, q->count);
	case ROUND_RENEW:
		return majority_result_of_renew(q->votes, q->count);
	case ROUND_RELEASE:
		return majority_result_of_release(q->votes, q->count);
	case ROUND_STATUS:
		break;
	}
	return VOTE_OPEN;
}

void
quorum_end_round_if_decided(struct quorum *q)
{
	enum vote result = quorum_count_votes(q);

	if (result == VOTE_OPEN)
		return;
	q->asking = false;
	switch (result) {
	case VOTE_OK:
		if (q->round == ROUND_RENEW)
			acquire_where_missing(q);
		/* Another run may have got the lock on some servers, and will release
		 * it soon.  Then acquire it there, too.  Do not wait for the next
		 * renewal: if only a bare majority has the lock, the loss of one server
		 * can be a loss of the lock. */
		if (q->round == ROUND_ACQUIRE)
			loop_timer_set(q->loop, &q->rival_timer,
			    q->sent_at + RIVAL_RELEASED_MS);
		break;
	case VOTE_HELD:
	case VOTE_FREE:
		if (q->round != ROUND_RELEASE)
			quorum_release_where_maybe_granted(q);
		break;
	case VOTE_REFUSED:
		quorum_report_failure(q, SERVER_LOGIN);
		return;
	case VOTE_UNREACHABLE:
		quorum_report_failure(q, SERVER_TIMEOUT);
		return;
	case VOTE_NOT_ASKED:
	case VOTE_OPEN:
		return;
	}
	if (q->round != ROUND_RELEASE)
		q->last_round_failed = false;
	report_answer(q, result);
}
