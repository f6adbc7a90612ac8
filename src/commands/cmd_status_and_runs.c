/* SPDX-License-Identifier: MIT */
/*
 * cmd_status_and_runs: --status prints who holds a lock and who waits for it, and --runs prints the
 * last runs under that lock.  Both get their data from the script status.lua.
 */
#include "commands/commands.h"

#include "util/log.h"
#include "output/status_tables.h"
#include "output/status_text.h"
#include "commands/query.h"

/* The exit status if the lock is free (--status), or the server remembers no run (--runs). */
#define FOUND_NOTHING 1

/* --status: print the status of the lock, and set the exit status. */
static int
print_status(void *arg, const struct answer *answer)
{
	struct query *q = arg;
	const struct lock_status *s = &answer->status;
	struct buf text = { 0 };

	if (s->mode == LOCK_STATUS_FREE)
		q->outcome->status = FOUND_NOTHING;
	if (q->cfg->json)
		status_text_put_json(&text, q->cfg->key, s);
	else
		status_text_put_lock(&text, screen_of_stdout(), q->cfg->key, s);
	return query_print(q, &text);
}

static void
put_run(struct buf *out, const struct config *cfg, struct table *table,
    const struct job_run *run)
{
	if (cfg->json)
		status_text_put_run_json(out, cfg->key, run);
	else
		status_tables_add_run(table, out, run);
}

/* --runs: print a line for each run that the server remembers. */
static int
print_runs(void *arg, const struct answer *answer)
{
	struct query *q = arg;
	const struct lock_status *s = &answer->status;
	struct job_run gap;
	struct table table = status_tables_runs(screen_of_stdout());
	struct buf text = { 0 };
	size_t i;

	if (s->run_count == 0) {
		q->outcome->status = FOUND_NOTHING;
		log_say(&q->cfg->log, LOG_LEVEL_NORMAL,
		    "the server remembers no run of this job (it remembers only runs with --history)");
	}
	if (s->run_count > 0 && job_find_open_gap(&s->job, s->now_ms, &gap))
		put_run(&text, q->cfg, &table, &gap);
	for (i = 0; i < s->run_count; i++)
		put_run(&text, q->cfg, &table, &s->runs[i]);
	table_finish(&table, &text);
	return query_print(q, &text);
}

int
cmd_status_and_runs(const struct config *cfg, struct outcome *o)
{
	struct query q;
	const struct question question = { LOCK_STATUS, &q.client.lock,
		.runs = cfg->verb == VERB_RUNS ? CONFIG_HISTORY_MAX : 1 };
	int status = query_open(&q, cfg, NULL, o);

	if (status == 0)
		status = query_ask(&q, &question,
		    cfg->verb == VERB_RUNS ? print_runs : print_status, &q);
	if (status == 0)
		o->kind = OUTCOME_RAN;
	query_close(&q);
	return status;
}
