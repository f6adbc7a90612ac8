/* SPDX-License-Identifier: MIT */
/*
 * cmd_forget: --forget deletes what the server remembers about a job for --every, --history and
 * --once.  It does not touch the lock itself.
 */
#include "commands/commands.h"

#include "util/log.h"
#include "commands/query.h"

/* The exit status if the server remembers nothing about the job. */
#define FOUND_NOTHING 1

int
cmd_forget(const struct config *cfg, struct outcome *o)
{
	[[gnu::cleanup(query_close)]] struct query q;
	const struct question question = { .op = LOCK_FORGET, .lock = &q.client.lock };

	if (query_open(&q, cfg, NULL, o) == -1 || query_ask(&q, &question, NULL, NULL) == -1)
		return -1;

	o->kind = OUTCOME_RAN;
	if (q.answer.verdict == VERDICT_FREE) {
		o->status = FOUND_NOTHING;
		log_say(&cfg->log, LOG_LEVEL_NORMAL, "the server remembers nothing about this job");
	}
	return 0;
}
