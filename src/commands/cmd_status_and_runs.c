/* SPDX-License-Identifier: MIT */
/*
 * cmd_status_and_runs: --status prints who holds a lock and who waits for it, and --runs prints the
 * last runs under that lock.  Both get their data from the script status.lua.
 */
#include "commands/commands.h"

#include <string.h>

#include "util/log.h"
#include "options/abilities.h"
#include "options/environment.h"
#include "options/suggestion.h"
#include "output/status_json.h"
#include "output/status_tables.h"
#include "output/status_text.h"
#include "commands/query.h"

/* The exit status if the lock is free (--status), or the server remembers no run (--runs). */
#define FOUND_NOTHING 1

/* The user may have copied the name from redis-cli, which shows it with the prefix.  Returns the
 * name without the prefix, or the whole name if it does not begin with the prefix. */
static const char *
skip_prefix(const struct config *cfg)
{
	const char *key = cfg->key_without_shard;
	size_t len = strlen(cfg->prefix);

	if (strncmp(key, cfg->prefix, len) != 0 || key[len] == '\0')
		return key;
	return key + len;
}

static bool
has_record(const struct lock_status *s)
{
	return s->job.every_ms > 0 || s->job.forgotten_ms > 0 || s->run_count > 0 ||
	    s->pause_count > 0 || s->done || s->fence >= 0 || s->waiting > 0 || s->held_back_ms > 0;
}

/* Should --status hint that the server has no record of this name?  That hint is only for a person.
 * Some CI systems give a job a terminal, but compare or parse its output, so the hint is left out
 * in CI. */
static bool
may_be_misspelled_job(const struct config *cfg, const struct lock_status *s)
{
	return !has_record(s) && (abilities_of_config(cfg) & HAS_JOBS) != 0 && !environment_is_ci();
}

/* --status reports a mistaken name as free, and the user would conclude that the lock they meant is
 * free.  So print a hint if the name looks mistaken. */
static void
hint_at_mistaken_name(const struct config *cfg, const struct lock_status *s)
{
	const char *name = skip_prefix(cfg);
	const struct suggestion list = { .action = "list", .key = name };
	const struct suggestion status = { .action = "status", .key = name };

	if (cfg->json || !screen_takes_hints(&cfg->log))
		return;

	if (strchr(name, '*') != NULL && !abilities_allow_list(cfg))
		log_say(&cfg->log, LOG_LEVEL_NORMAL, "--status takes a name, not a pattern");
	else if (strchr(name, '*') != NULL)
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "--status takes a name, not a pattern (try: %s)", SUGGESTION_TEXT(cfg, list));
	else if (name != cfg->key_without_shard)
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "rlock adds the prefix '%.50s' itself (try: %s)", cfg->prefix,
		    SUGGESTION_TEXT(cfg, status));
	else if (may_be_misspelled_job(cfg, s))
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "the server has no record of this name (normal for a plain lock; for a job, see --list)");
}

/* --status: print the status of the lock, and set the exit status. */
static int
print_status(void *arg, const struct answer *answer)
{
	struct query *q = arg;
	const struct lock_status *s = &answer->status;
	struct buf text = { 0 };

	if (q->cfg->json)
		status_json_put_lock(&text, q->cfg->key, s);
	else
		status_text_put_lock(&text, screen_of_stdout(), q->cfg->key, s);
	if (query_print(q->cfg, q->outcome, &text) == -1)
		return -1;

	if (s->mode == LOCK_STATUS_FREE) {
		q->outcome->status = FOUND_NOTHING;
		hint_at_mistaken_name(q->cfg, s);
	}
	return 0;
}

static void
put_run(struct buf *out, const struct config *cfg, struct table *table, const struct job_run *run)
{
	if (cfg->json)
		status_json_put_run(out, cfg->key, run);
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

	if (s->run_count == 0) {
		q->outcome->status = FOUND_NOTHING;
		log_say(&q->cfg->log, LOG_LEVEL_NORMAL,
		    "the server remembers no run of this job (it remembers only runs with --history)");
	}

	if (s->run_count > 0 && job_find_open_gap(&s->job, s->now_ms, &gap))
		put_run(&text, q->cfg, &table, &gap);
	for (size_t i = 0; i < s->run_count; i++)
		put_run(&text, q->cfg, &table, &s->runs[i]);

	table_finish(&table, &text);
	return query_print(q->cfg, q->outcome, &text);
}

int
cmd_status_and_runs(const struct config *cfg, struct outcome *o)
{
	[[gnu::cleanup(query_close)]] struct query q;
	const struct question question = { LOCK_STATUS, &q.client.lock,
		.runs = cfg->verb == VERB_RUNS ? CONFIG_HISTORY_MAX : 1,
		.hosts = cfg->verb == VERB_STATUS ? HOSTS_LIST : HOSTS_NONE };
	query_fn print = cfg->verb == VERB_RUNS ? print_runs : print_status;

	if (query_open(&q, cfg, NULL, o) == -1 || query_ask(&q, &question, print, &q) == -1)
		return -1;

	o->kind = OUTCOME_RAN;
	return 0;
}
