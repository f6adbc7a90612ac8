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
#include "output/job_text.h"
#include "output/list_text.h"
#include "output/status_text.h"
#include "commands/find_locks.h"
#include "commands/query.h"

/* The exit status if the lock is free, or the server remembers no run or job. */
#define FOUND_NOTHING 1
/* The exit status if a job is overdue. */
#define IS_OVERDUE 1
/* A long list is printed whenever this many bytes of it have been collected. */
#define PRINT_MIN_BYTES 65536

struct status_command {
	struct query query;
	const struct config *cfg;
	struct outcome *outcome;
	struct buf text;
	size_t columns; /* the width of the terminal, or 0 if there is none */
	size_t jobs;	/* how many jobs with --every were found so far */
	bool head_printed; /* the column headings have been written */
};

/* If the output buffer has at least min_len bytes, print it and empty it. */
static int
flush_output_if_at_least(struct status_command *command, size_t min_len)
{
	if (command->text.len < min_len)
		return 0;
	if (file_write_stdout(&command->text, &command->outcome->fault) == -1)
		return -1;
	command->text.len = 0;
	return 0;
}

/* --- one lock -------------------------------------------------------------- */

/* --status: write the lock's status to the output buffer, and set the exit status. */
static int
status_on_lock_status(void *arg, const struct answer *answer)
{
	struct status_command *command = arg;
	const struct lock_status *s = &answer->status;

	command->outcome->status =
	    s->mode == LOCK_STATUS_FREE ? FOUND_NOTHING : 0;
	if (command->cfg->json)
		status_text_put_json(&command->text, command->cfg->key, s);
	else
		status_text_put_lock(&command->text, command->cfg->key, s);
	return 0;
}

/* --runs: write a line to the output buffer for each run that the server remembers. */
static int
status_on_runs(void *arg, const struct answer *answer)
{
	struct status_command *command = arg;
	const struct lock_status *s = &answer->status;
	size_t i;

	if (s->run_count == 0) {
		command->outcome->status = FOUND_NOTHING;
		log_say(&command->cfg->log, LOG_LEVEL_NORMAL,
		    "the server remembers no run of this job (it remembers only runs with --history)");
	} else if (!command->cfg->json)
		job_text_put_history_header(&command->text);
	for (i = 0; i < s->run_count; i++)
		if (command->cfg->json)
			job_text_put_run_json(&command->text, command->cfg->key,
			    &s->runs[i]);
		else
			job_text_put_history_line(&command->text,
			    command->columns, &s->runs[i]);
	return 0;
}

/* --forget: delete what the server remembers about the job for --every, --history and --once. */
static int
forget_job(struct status_command *command)
{
	const struct keys *keys = &command->query.client.lock.keys;
	const char *const words[] = { "DEL", keys->job, keys->runs, keys->done,
		NULL };
	const struct reply *deleted =
	    query_ask_redis_command(&command->query, words);

	if (deleted == NULL)
		return -1;
	if (reply_int(deleted, 0) == 0) {
		command->outcome->status = FOUND_NOTHING;
		log_say(&command->cfg->log, LOG_LEVEL_NORMAL,
		    "the server remembers nothing about this job");
	}
	return 0;
}

/* --- many locks ------------------------------------------------------------ */

/* Should --list show this lock?  It shows a free lock only if the server remembers a run of it.
 * With an empty --prefix, the search also finds the keys of other programs
 * (LOCK_STATUS_FOREIGN).  Of those, --list shows only strings, which may be locks, too. */
static bool
belongs_in_list(const struct status_command *command,
    const struct lock_status *s)
{
	if (s->mode == LOCK_STATUS_FREE)
		return s->run_count > 0;
	return s->mode != LOCK_STATUS_FOREIGN ||
	    command->cfg->prefix[0] != '\0' || strcmp(s->type, "string") == 0;
}

/* --list: print a line for this lock. */
static int
print_lock_if_listed(void *arg, const struct find_locks_facts *facts,
    const char *key, const struct lock_status *s)
{
	struct status_command *command = arg;

	if (!belongs_in_list(command, s))
		return 0;
	if (command->cfg->json)
		status_text_put_json(&command->text, key, s);
	else {
		if (!command->head_printed)
			list_text_put_header(&command->text, facts->width,
			    facts->has_extra_key);
		list_text_put_lock(&command->text, key, facts->width,
		    command->columns, s);
	}
	command->head_printed = true;
	return flush_output_if_at_least(command, PRINT_MIN_BYTES);
}

/* --overdue: print a line for this job if it is overdue. */
static int
print_job_if_overdue(void *arg, const struct find_locks_facts *facts,
    const char *key, const struct lock_status *s)
{
	struct status_command *command = arg;

	command->jobs += s->job.every_ms > 0;
	if (!job_is_overdue(&s->job, s->now_ms))
		return 0;
	command->outcome->status = IS_OVERDUE;
	if (command->cfg->json)
		job_text_put_overdue_json(&command->text, key, s);
	else {
		if (!command->head_printed)
			job_text_put_overdue_header(&command->text,
			    facts->width);
		job_text_put_overdue_line(&command->text, key, facts->width,
		    command->columns, s);
	}
	command->head_printed = true;
	return flush_output_if_at_least(command, PRINT_MIN_BYTES);
}

static int
list_overdue(struct status_command *command)
{
	if (find_locks(&command->query, "job", false, print_job_if_overdue,
		command) == -1)
		return -1;
	if (command->jobs == 0) {
		command->outcome->status = FOUND_NOTHING;
		log_say(&command->cfg->log, LOG_LEVEL_NORMAL,
		    "the server has no record of a job with --every%s (has it lost its data?)",
		    command->cfg->pattern == NULL ?
			"" :
			" that matches the pattern");
	}
	return 0;
}

/* -------------------------------------------------------------------------- */

static int
run_requested_action(struct status_command *command)
{
	struct winsize size = { 0 };

	if (isatty(STDOUT_FILENO) &&
	    ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0)
		command->columns = size.ws_col;
	switch (command->cfg->verb) {
	case VERB_LIST:
		return find_locks(&command->query, "runs", true,
		    print_lock_if_listed, command);
	case VERB_OVERDUE:
		return list_overdue(command);
	case VERB_RUNS:
		command->query.client.lock.job.history = CONFIG_HISTORY_MAX;
		return query_ask(&command->query, LOCK_STATUS, status_on_runs,
		    command);
	case VERB_FORGET:
		return forget_job(command);
	default:
		return query_ask(&command->query, LOCK_STATUS,
		    status_on_lock_status, command);
	}
}

/* Carries out --status, --runs, --list, --overdue or --forget, as cfg->verb says. */
int
cmd_status_or_forget(const struct config *cfg, struct outcome *o)
{
	struct status_command command = { .cfg = cfg, .outcome = o };

	if (query_open(&command.query, cfg, NULL, o) == 0 &&
	    run_requested_action(&command) == 0 &&
	    flush_output_if_at_least(&command, 0) == 0)
		o->kind = OUTCOME_RAN;
	else if (o->signal == 0 && o->fault.saved_errno == EPIPE &&
	    o->fault.code == FAULT_SYSTEM) {
		/* The program that reads the output has closed the pipe.  End by SIGPIPE, as
		 * other programs do. */
		o->kind = OUTCOME_INTERRUPTED;
		o->signal = SIGPIPE;
	}
	buf_free(&command.text);
	query_close(&command.query);
	return o->kind == OUTCOME_RAN ? 0 : -1;
}
