/* SPDX-License-Identifier: MIT */
/*
 * cmd_status: carries out --status, --runs, --list, --overdue and --forget.  A long list is
 * printed in parts, while rlock is still reading the status of the other locks.
 */
#include "commands/commands.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "util/file.h"
#include "util/log.h"
#include "commands/find_locks.h"
#include "commands/query.h"
#include "run/client.h"
#include "output/exit_status.h"
#include "output/job_text.h"
#include "output/list_text.h"
#include "output/status_text.h"

/* The exit status if the lock is free, or the server remembers no run or job. */
#define FOUND_NOTHING 1
/* The exit status if a job is overdue. */
#define IS_OVERDUE 1
/* A long list is printed whenever this many bytes of it have been collected. */
#define PRINT_MIN_BYTES 65536

struct status_command {
	struct client client;
	/* This is a copy of the options, because find_locks changes the server's address in it to
	 * visit each server of a cluster. */
	struct config cfg;
	struct outcome outcome;
	struct buf text;
	int signal;	/* the signal that ends rlock, or 0 */
	size_t columns; /* the width of the terminal, or 0 if there is none */
	size_t jobs;	/* how many jobs with --every were found so far */
	bool head_printed; /* the column headings have been written */
};

static int
run_query(struct status_command *l, enum lock_op op, query_fn fn)
{
	struct client *c = &l->client;

	return query_run(c->loop, &l->cfg, c->quorum, &c->lock, op, fn, l,
	    &l->signal, &l->outcome.fault);
}

/* If the output buffer has at least min_len bytes, print it and empty it. */
static int
flush_output(struct status_command *l, size_t min_len, struct fault *fault)
{
	if (l->text.len < min_len)
		return 0;
	if (file_write_stdout(&l->text, fault) == -1)
		return -1;
	l->text.len = 0;
	return 0;
}

/* --- one lock -------------------------------------------------------------- */

/* --status: write the lock's status to the output buffer, and set the exit status. */
static int
status_on_lock_status(void *arg, const struct answer *answer,
    struct fault *fault)
{
	struct status_command *l = arg;
	const struct lock_status *s = &answer->status;

	(void)fault;
	l->outcome.status = s->mode == LOCK_STATUS_FREE ? FOUND_NOTHING : 0;
	if (l->cfg.json)
		status_text_put_json(&l->text, l->cfg.key, s);
	else
		status_text_put_lock(&l->text, l->cfg.key, s);
	return 0;
}

/* --runs: write a line to the output buffer for each run that the server remembers. */
static int
status_on_runs(void *arg, const struct answer *answer, struct fault *fault)
{
	struct status_command *l = arg;
	const struct lock_status *s = &answer->status;
	size_t i;

	(void)fault;
	if (s->run_count == 0) {
		l->outcome.status = FOUND_NOTHING;
		log_say(LOG_LEVEL_NORMAL,
		    "the server remembers no run of this job (it remembers only runs with --history)");
	} else if (!l->cfg.json)
		job_text_put_history_header(&l->text);
	for (i = 0; i < s->run_count; i++)
		if (l->cfg.json)
			job_text_put_run_json(&l->text, l->cfg.key,
			    &s->runs[i]);
		else
			job_text_put_history_line(&l->text, l->columns,
			    &s->runs[i]);
	return 0;
}

static int
forget_job_on_answer(void *arg, const struct answer *answer,
    struct fault *fault)
{
	struct status_command *l = arg;

	if (reply_error(answer->reply) != NULL) {
		(void)server_error_explain(reply_error(answer->reply), fault);
		return -1;
	}
	if (reply_int(answer->reply, 0) == 0) {
		l->outcome.status = FOUND_NOTHING;
		log_say(LOG_LEVEL_NORMAL,
		    "the server remembers nothing about this job");
	}
	return 0;
}

/* --forget: delete the job's last success and the history of its runs from the server. */
static int
forget_job(struct status_command *l)
{
	const struct keys *keys = &l->client.lock.keys;
	const char *const words[] = { "DEL", keys->job, keys->runs, keys->done,
		NULL };

	l->client.lock.words = words;
	return run_query(l, LOCK_REDIS_COMMAND, forget_job_on_answer);
}

/* --- many locks ------------------------------------------------------------ */

/* Should --list show this lock?  It shows a free lock only if the server remembers a run of it.
 * With an empty --prefix, the search also finds the keys of other programs
 * (LOCK_STATUS_FOREIGN).  Of those, --list shows only strings, which may be locks, too. */
static bool
belongs_in_list(const struct status_command *l, const struct lock_status *s)
{
	if (s->mode == LOCK_STATUS_FREE)
		return s->run_count > 0;
	return s->mode != LOCK_STATUS_FOREIGN || l->cfg.prefix[0] != '\0' ||
	    strcmp(s->type, "string") == 0;
}

/* --list: print a line for this lock. */
static int
status_on_listed_lock(void *arg, const struct find_locks_facts *facts,
    const char *key, const struct lock_status *s, struct fault *fault)
{
	struct status_command *l = arg;

	if (!belongs_in_list(l, s))
		return 0;
	if (l->cfg.json)
		status_text_put_json(&l->text, key, s);
	else {
		if (!l->head_printed)
			list_text_put_header(&l->text, facts->width,
			    facts->has_extra_key);
		list_text_put_lock(&l->text, key, facts->width, l->columns, s);
	}
	l->head_printed = true;
	return flush_output(l, PRINT_MIN_BYTES, fault);
}

/* --overdue: print a line for this job if it is overdue. */
static int
status_on_listed_job(void *arg, const struct find_locks_facts *facts,
    const char *key, const struct lock_status *s, struct fault *fault)
{
	struct status_command *l = arg;

	l->jobs += s->job.every_ms > 0;
	if (!job_is_overdue(&s->job, s->now_ms))
		return 0;
	l->outcome.status = IS_OVERDUE;
	if (l->cfg.json)
		job_text_put_overdue_json(&l->text, key, s);
	else {
		if (!l->head_printed)
			job_text_put_overdue_header(&l->text, facts->width);
		job_text_put_overdue_line(&l->text, key, facts->width,
		    l->columns, s);
	}
	l->head_printed = true;
	return flush_output(l, PRINT_MIN_BYTES, fault);
}

static int
list_overdue(struct status_command *l)
{
	if (find_locks(&l->client, &l->cfg, "job", false, status_on_listed_job,
		l, &l->signal, &l->outcome.fault) == -1)
		return -1;
	if (l->jobs == 0) {
		l->outcome.status = FOUND_NOTHING;
		log_say(LOG_LEVEL_NORMAL,
		    "the server has no record of a job with --every%s (has it lost its data?)",
		    l->cfg.pattern == NULL ? "" : " that matches the pattern");
	}
	return 0;
}

/* -------------------------------------------------------------------------- */

static int
run_requested_action(struct status_command *l)
{
	struct winsize size = { 0 };

	if (isatty(STDOUT_FILENO) &&
	    ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0)
		l->columns = size.ws_col;
	switch (l->cfg.verb) {
	case VERB_LIST:
		return find_locks(&l->client, &l->cfg, "runs", true,
		    status_on_listed_lock, l, &l->signal, &l->outcome.fault);
	case VERB_OVERDUE:
		return list_overdue(l);
	case VERB_RUNS:
		l->client.lock.job.history = CONFIG_HISTORY_MAX;
		return run_query(l, LOCK_STATUS, status_on_runs);
	case VERB_FORGET:
		return forget_job(l);
	default:
		return run_query(l, LOCK_STATUS, status_on_lock_status);
	}
}

/* Carries out --status, --runs, --list, --overdue or --forget, as cfg->verb says. */
struct ending
cmd_status(const struct config *cfg)
{
	struct status_command state = { .cfg = *cfg }, *l = &state;
	struct ending ending = { .status = 0 };
	struct outcome *o = &l->outcome;

	exit_status_init_outcome(o);
	if (client_init(&l->client, &l->cfg, NULL, NULL, &o->fault) == 0 &&
	    run_requested_action(l) == 0 && flush_output(l, 0, &o->fault) == 0)
		o->kind = OUTCOME_RAN;
	else if (l->signal != 0) {
		o->kind = OUTCOME_INTERRUPTED;
		o->signal = ending.signal = l->signal;
	} else if (o->fault.saved_errno == EPIPE &&
	    o->fault.code == FAULT_SYSTEM) {
		/* The program that reads the output has closed the pipe.  End by SIGPIPE, as
		 * other programs do. */
		o->kind = OUTCOME_INTERRUPTED;
		o->signal = ending.signal = SIGPIPE;
	} else
		log_say(LOG_LEVEL_NORMAL, "%s", o->fault.text);
	ending.status = exit_status_of_outcome(o, cfg);
	buf_free(&l->text);
	client_destroy(&l->client);
	return ending;
}
