/* SPDX-License-Identifier: MIT */
#include "commands/named_jobs.h"

#include <stdlib.h>
#include <string.h>

#include "util/log.h"
#include "util/password.h"
#include "options/suggestion.h"
#include "commands/find_locks.h"

struct search {
	struct named_jobs *jobs;
	struct patterns patterns;    /* marked if they select a job */
	struct patterns other_locks; /* a copy, marked if they select a lock that is not a job */
};

static const struct job_pause *
find_pause(const struct lock_status *s, const char *note)
{
	for (size_t i = 0; i < s->pause_count; i++)
		if (token_has_note(s->pauses[i].token, note != NULL ? note : ""))
			return &s->pauses[i];
	return NULL;
}

static int
add_job(void *arg, const struct find_locks_facts *, const char *key, const struct lock_status *s)
{
	struct search *search = arg;
	struct named_jobs *jobs = search->jobs;

	if (!job_is_known(&s->job)) {
		patterns_mark(&search->other_locks, key);
		return 0;
	}

	size_t size = strlen(key) + 1;
	struct named_job *job = calloc(1, sizeof(*job) + size);
	if (job == NULL)
		return fault_set_no_memory(&jobs->outcome->fault);

	memcpy(job->name, key, size);
	*jobs->end = job;
	jobs->end = &job->next;
	patterns_mark(&search->patterns, key);

	if (lock_status_copy(&job->status, s, &jobs->outcome->fault) == -1)
		return -1;
	job->pause = find_pause(&job->status, jobs->cfg->note);
	return 0;
}

static void
report_unmatched_pattern(const struct search *search, const char *pattern)
{
	const struct config *cfg = search->jobs->cfg;
	const struct suggestion list = { .action = "list" };
	const char *name = PASSWORD_SAFE(pattern);
	const char *prefix = PASSWORD_SAFE(cfg->prefix);

	if (!patterns_is_marked(&search->other_locks, pattern))
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "no job matches '%.100s' under the prefix '%.100s', so nothing has changed (see %s)",
		    name, prefix, SUGGESTION_TEXT(cfg, list));
	else
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "'%.100s' under the prefix '%.100s' is a lock, but not a job with --every, so nothing has changed (%s; see \"Freezes and hotfixes\" in rlock-deploys(7))",
		    name, prefix,
		    cfg->verb == VERB_PAUSE ? "to freeze it, hold it with --acquire and -t" :
					      "a freeze ends with --release");
}

static int
report_unmatched_patterns(const struct search *search)
{
	const struct config *cfg = search->jobs->cfg;
	struct outcome *o = search->jobs->outcome;

	for (size_t i = 0; i < cfg->pattern_count; i++) {
		if (patterns_is_marked(&search->patterns, cfg->patterns[i]))
			continue;

		o->kind = OUTCOME_RAN;
		o->status = NAMED_JOBS_NOT_FOUND;
		report_unmatched_pattern(search, cfg->patterns[i]);
	}
	return o->status == NAMED_JOBS_NOT_FOUND;
}

/* Locks that are not jobs are looked for only to explain why a pattern matches no job.  For plain
 * names, that costs nothing, because their status is read anyway.  With a wildcard, each such lock
 * would take a request, so they are left out. */
static int
search_jobs(struct search *search, struct query *query)
{
	const struct config *cfg = search->jobs->cfg;

	if (patterns_init(&search->patterns, cfg->patterns, cfg->pattern_count) == -1 ||
	    patterns_init(&search->other_locks, cfg->patterns, cfg->pattern_count) == -1)
		return fault_set_no_memory(&search->jobs->outcome->fault);

	return find_locks(query, &search->patterns, patterns_are_names(&search->patterns), add_job,
	    search);
}

int
named_jobs_find(struct named_jobs *jobs, const struct config *cfg, struct outcome *o)
{
	struct search search = { .jobs = jobs };
	struct query query;
	int status = query_open(&query, cfg, NULL, o);

	*jobs = (struct named_jobs) { cfg, o, NULL, &jobs->first, query_end_of_wait(cfg) };
	query.waits_until = jobs->waits_until;

	if (status == 0)
		status = search_jobs(&search, &query);
	if (status == 0)
		status = report_unmatched_patterns(&search);

	patterns_destroy(&search.patterns);
	patterns_destroy(&search.other_locks);
	query_close(&query);
	return status;
}

void
named_jobs_destroy(struct named_jobs *jobs)
{
	struct named_job *job;

	while ((job = jobs->first) != NULL) {
		jobs->first = job->next;
		lock_status_destroy(&job->status);
		free(job->outer_tokens);
		free(job);
	}
}

/* lock_list frees only the keys of a struct lock, so the lock can borrow the job's outer tokens. */
static void
set_tokens(const struct listed_lock *listed, struct lock *lock)
{
	const struct named_job *job = listed->data;

	memcpy(lock->grant.token, job->token, sizeof(job->token));
	lock->outer_tokens = job->outer_tokens;
}

void
named_jobs_note_answer(struct named_job *job, const struct answer *answer)
{
	job->verdict = answer->verdict;
	memcpy(job->holder, answer->holder, sizeof(job->holder));
	job->is_outside_job = answer->is_outside_job;
}

static int
note_answer(void *, struct listed_lock *listed, const struct answer *answer)
{
	named_jobs_note_answer(listed->data, answer);
	return 0;
}

int
named_jobs_send(struct named_jobs *jobs, const struct pause_args *args)
{
	const struct lock_list_question question = { .question = { LOCK_PAUSE, .pause = args },
		.prepare = set_tokens,
		.answer = note_answer };
	[[gnu::cleanup(query_close)]] struct query query;
	[[gnu::cleanup(lock_list_destroy)]] struct lock_list list = {};

	if (query_open(&query, jobs->cfg, NULL, jobs->outcome) == -1)
		return -1;
	query.waits_until = jobs->waits_until;
	if (lock_list_init(&list, &query) == -1)
		return -1;

	for (struct named_job *job = jobs->first; job != NULL; job = job->next)
		if (job->token[0] != '\0' && lock_list_add_job(&list, job->name, job) == -1)
			return -1;

	lock_list_sort(&list);
	return lock_list_ask(&list, &question);
}
