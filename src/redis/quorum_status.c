/* SPDX-License-Identifier: MIT */
/*
 * quorum_status: reads the status of a lock on several servers.  If a majority names the same
 * holder, that process holds the lock.  If a majority has answered, but does not name the same
 * holder, nobody does.  If fewer servers have answered, the request has failed.
 *
 * In this file, VOTE_OK means that the server has answered, whoever holds the lock.
 */
#include "redis/quorum_private.h"

#include <string.h>

#include "protocol/lock_status.h"

/* Called while no majority names the same holder.  Once every server has answered or failed,
 * report the result: the lock is free if a majority has answered; otherwise the request has
 * failed. */
static void
finish_status_if_all_voted(struct quorum *q)
{
	struct answer answer = { .op = q->op, .sent_at = q->sent_at };
	int i, answered = 0, open = 0, refused = 0;

	for (i = 0; i < q->count; i++) {
		answered += q->votes[i] == VOTE_OK;
		open += q->votes[i] == VOTE_OPEN;
		refused += q->votes[i] == VOTE_REFUSED;
	}
	if (open > 0)
		return;
	q->asking = false;
	lock_status_init(&answer.status);
	if (answered >= majority_size(q->count)) {
		q->last_round_failed = false;
		q->handlers->answer(q->arg, &answer);
	} else
		quorum_report_failure(q,
		    q->count - refused < majority_size(q->count) ?
			SERVER_LOGIN :
			SERVER_TIMEOUT);
}

/* Count server s's answer, and report the status once it is known.  answer is NULL if s failed. */
void
quorum_cast_status_vote(struct quorum_server *s, const struct answer *answer)
{
	struct quorum *q = s->quorum;
	int i, same = 0;

	if (!q->asking)
		return;
	if (answer == NULL) {
		finish_status_if_all_voted(q);
		return;
	}
	if (answer->verdict == VERDICT_ERROR) {
		*quorum_vote_of(s) = answer->fault.code == FAULT_UNAVAILABLE ?
		    VOTE_UNREACHABLE :
		    VOTE_REFUSED;
		quorum_note_first_fault(s, &answer->fault, false);
		finish_status_if_all_voted(q);
		return;
	}
	*quorum_vote_of(s) = VOTE_OK;
	s->status_holder[0] = '\0';
	if (answer->status.holder_count > 0)
		memcpy(s->status_holder, answer->status.holders[0].token,
		    sizeof(s->status_holder));
	for (i = 0; i < q->count; i++)
		same += q->votes[i] == VOTE_OK &&
		    strcmp(q->servers[i].status_holder, s->status_holder) == 0;
	if (same < majority_size(q->count)) {
		finish_status_if_all_voted(q);
		return;
	}
	q->asking = q->last_round_failed = false;
	q->handlers->answer(q->arg, answer);
}
