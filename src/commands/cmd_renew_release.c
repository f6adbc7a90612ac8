/* SPDX-License-Identifier: MIT */
/*
 * cmd_renew_release: --renew and --release.  The user gives the token of the lock, and need not
 * say whether the lock is shared or has slots.
 */
#include "commands/commands.h"

#include <stdio.h>

#include "util/log.h"
#include "protocol/answer.h"
#include "commands/query.h"
#include "output/messages.h"
#include "run/client.h"

struct query_state {
	struct client client;
	struct answer answer;
	bool released; /* the lock was released, whatever later answers say */
};

static int
renew_release_on_answer(void *arg, const struct answer *answer,
    struct fault *fault)
{
	struct query_state *s = arg;

	(void)fault;
	s->answer = *answer;
	s->released = s->released || answer->released;
	return 0;
}

/* Turn the last answer into an outcome.  Print a message if the lock is not held under this token,
 * or if the next waiter could not be notified. */
static void
note_and_report_last_answer(const struct query_state *s, struct outcome *o)
{
	o->kind = OUTCOME_RAN;
	switch (s->released ? VERDICT_OK : s->answer.verdict) {
	case VERDICT_OK:
		if (s->answer.not_notified)
			message_waiter_not_notified(&s->answer.fault);
		break;
	case VERDICT_HELD:
		o->kind = OUTCOME_LOST;
		message_not_held(&o->fault, s->answer.holder);
		break;
	case VERDICT_FREE:
		o->status = 1;
		message_not_held(&o->fault, "");
		break;
	case VERDICT_ASK_AGAIN:
	case VERDICT_DONE:
	case VERDICT_SUPERSEDED:
	case VERDICT_ERROR:
		break; /* these are never the last answer */
	}
}

/* Send the renewal or the release.  A release also grants the lock to waiters, and one request
 * handles only a part of a long queue.  So repeat it as long as the server asks for that. */
static int
request_until_done(struct query_state *s, const struct config *cfg, int *signal,
    struct fault *fault)
{
	enum lock_op op = cfg->verb == VERB_RENEW ? LOCK_RENEW : LOCK_RELEASE;
	int status;

	do
		status = query_run(s->client.loop, cfg, s->client.quorum,
		    &s->client.lock, op, renew_release_on_answer, s, signal,
		    fault);
	while (status == 0 && s->answer.verdict == VERDICT_ASK_AGAIN);
	return status;
}

struct ending
cmd_renew_release(const struct config *cfg)
{
	struct query_state state = { 0 }, *s = &state;
	struct ending ending = { .status = 0 };
	struct outcome outcome;
	int signal = 0;

	exit_status_init_outcome(&outcome);
	if (client_init(&s->client, cfg, NULL, NULL, &outcome.fault) == 0) {
		struct lock *lock = &s->client.lock;

		snprintf(lock->token, sizeof(lock->token), "%s", cfg->token);
		/* The token does not tell which slot of -j its holder has, or whether nested runs
		 * share the lock.  So let the server search for the slot, and assume nested runs:
		 * the script for them also works if there are none. */
		lock_mark_held_slot_unknown(lock);
		lock->has_nested_runs = true;
		if (request_until_done(s, cfg, &signal, &outcome.fault) == 0)
			note_and_report_last_answer(s, &outcome);
		else if (signal != 0) {
			outcome.kind = OUTCOME_INTERRUPTED;
			outcome.signal = ending.signal = signal;
		}
	}
	ending.status = exit_status_of_outcome(&outcome, cfg);
	if (outcome.kind == OUTCOME_ERROR)
		log_say(LOG_LEVEL_NORMAL, "%s", outcome.fault.text);
	client_destroy(&s->client);
	return ending;
}
