/* SPDX-License-Identifier: MIT */
/*
 * cmd_renew_release: --renew and --release.  The user gives the token of the lock, and need not
 * say whether the lock is shared or has slots.
 *
 * A nested run is an rlock that a holder's command has started for the same lock.
 */
#include "commands/commands.h"

#include "output/messages.h"
#include "commands/query.h"

#define NOBODY_HOLDS_IT 1 /* the exit status if the lock is free */

/* Send the renewal or the release, and turn the answer into an outcome. */
static int
renew_or_release(struct query *q, struct outcome *o)
{
	enum lock_op op = q->cfg->verb == VERB_RENEW ? LOCK_RENEW : LOCK_RELEASE;
	const struct question question = { .op = op, .lock = &q->client.lock };
	const struct answer *answer = &q->answer;
	struct outage *outage = &q->client.outage;

	/* A release also grants the lock to waiters, and one request handles only a part of a
	 * long queue.  So repeat it as long as the server asks for that. */
	do {
		if (query_ask(q, &question, NULL, NULL) == -1)
			return -1;
		if (answer->released)
			outage_note_released(outage);
	} while (answer->verdict == VERDICT_ASK_AGAIN);

	o->kind = OUTCOME_RAN;
	if (answer->verdict == VERDICT_OK ||
	    (question.op == LOCK_RELEASE &&
		!outage_release_shows_loss(outage, question.lock, &q->release, answer->verdict))) {
		if (answer->not_notified)
			message_waiter_not_notified(&q->client.log, &answer->fault);
	} else if (answer->verdict == VERDICT_HELD) {
		o->kind = OUTCOME_LOST;
		message_not_held(&q->client.log, &o->fault, answer->holder);
	} else {
		o->status = NOBODY_HOLDS_IT;
		message_not_held(&q->client.log, &o->fault, "");
	}
	return 0;
}

static void
explain_failed_release(const struct config *cfg, struct fault *fault)
{
	fault_prefix(fault, "the lock stays held until its lease expires");
	if (fault->retry == RETRY_NEVER && fault->code != FAULT_NO_WRITES)
		return;

	if (cfg->wait_ms > 0 && cfg->wait_ms != CONFIG_FOREVER)
		fault_advise(fault, "a longer -w keeps trying");
	else
		fault_advise(fault, "with -w 5m, --release keeps trying");
}

static int
renew_or_release_key(const struct config *cfg, const char *key, int64_t waits_until,
    struct outcome *o)
{
	struct query q;
	struct lock *lock = &q.client.lock;
	int status = query_open_for_key(&q, cfg, NULL, key, o);

	if (status == 0) {
		q.waits_until = waits_until;
		token_choose(cfg->token, lock->spec.keys.lock, lock->grant.token);

		/* The token does not tell which slot of -j its holder has, or whether nested runs
		 * share the lock.  So let the server search for the slot, and assume nested runs:
		 * the script for them also works if there are none. */
		lock_mark_held_slot_unknown(lock);
		lock->grant.has_nested_runs = true;

		status = renew_or_release(&q, o);
		if (status == -1 && cfg->verb == VERB_RELEASE)
			explain_failed_release(cfg, &o->fault);
	}

	query_close(&q);
	return status;
}

int
cmd_renew_release(const struct config *cfg, struct outcome *o)
{
	int64_t waits_until = query_end_of_wait(cfg);
	struct outcome one;
	int i, status, result = 0;

	/* Each lock is tried, even if another has failed.  The worst outcome counts. */
	for (i = 0; i < cfg->key_count && o->signal == 0; i++) {
		exit_status_init_outcome(&one);
		status = renew_or_release_key(cfg, config_get_key(cfg, i), waits_until, &one);
		if (i == 0 || exit_status_of_outcome(&one, cfg) > exit_status_of_outcome(o, cfg)) {
			*o = one;
			result = status;
		}
	}
	return result;
}
