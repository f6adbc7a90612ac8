/* SPDX-License-Identifier: MIT */
/*
 * cmd_pause: --pause gives each selected job a pause, and then waits for the commands that still
 * run under its lock (see "Pauses" in scripts/README.md).  It polls with LOCK_PAUSE, which writes
 * and so fails on a replica.  LOCK_STATUS would also be answered by a former primary.
 */
#include "commands/commands.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "util/log.h"
#include "util/system.h"
#include "options/environment.h"
#include "options/suggestion.h"
#include "protocol/script.h"
#include "output/job_text.h"
#include "output/messages.h"
#include "run/joining.h"
#include "commands/named_jobs.h"

#define POLL_MAX_MS 500

static struct log
log_of_job(const struct named_jobs *jobs, const struct named_job *job)
{
	struct log log = jobs->cfg->log;

	log.lock_name = job->name;
	return log;
}

/* --- beginning the pauses ------------------------------------------------- */

static void
refuse_second_pause(const struct named_jobs *jobs, const struct named_job *job, const char *token)
{
	struct log log = log_of_job(jobs, job);

	jobs->outcome->kind = OUTCOME_BUSY;
	log_say(&log, LOG_LEVEL_NORMAL,
	    "already %s, so nothing has changed (if that pause is yours, check with --list that no run is left; otherwise use another --note)",
	    JOB_TEXT_PAUSE(token));
}

/* Finds the tokens of the runs and sections that this process is inside of.  The search for
 * sections reads /proc, which is too slow to repeat for many jobs, so it is skipped if the lock has
 * no holder. */
static int
find_outer_tokens(const struct named_jobs *jobs, struct named_job *job)
{
	struct lock lock;

	if (lock_init_without_token(&lock, jobs->cfg, job->name, environment_get_outer_tokens(),
		&jobs->outcome->fault) == -1)
		return -1;
	if (job->status.holder_count > 0)
		joining_add_section_tokens(&lock);

	if (lock_may_join(&lock)) {
		job->outer_tokens = lock.outer_tokens;
		lock.outer_tokens = NULL;
	}
	lock_destroy(&lock);
	return 0;
}

static int
make_tokens(const struct named_jobs *jobs)
{
	struct token_holder self;
	struct keys keys;

	token_holder_init(&self, jobs->cfg->note);
	for (struct named_job *job = jobs->first; job != NULL; job = job->next) {
		if (keys_init(&keys, jobs->cfg->prefix, job->name) == -1)
			return fault_set_no_memory(&jobs->outcome->fault);
		int status = token_make(&self, keys.name[KEY_LOCK], job->token);
		keys_destroy(&keys);
		if (status == -1)
			return fault_set(&jobs->outcome->fault, FAULT_SYSTEM, errno,
			    "cannot get random numbers");

		if (find_outer_tokens(jobs, job) == -1)
			return -1;
	}
	return 0;
}

static int
send_to_all(struct named_jobs *jobs, const struct pause_args *args)
{
	if (named_jobs_send(jobs, args) == 0)
		return 0;

	log_say(&jobs->cfg->log, LOG_LEVEL_NORMAL,
	    "some of the jobs may be paused (before you try again, use --resume with the same patterns and note)");
	return -1;
}

/* Returns 0, -1 after a failure, or 1 if a job already has a pause with the same note. */
static int
begin_pauses(struct named_jobs *jobs, const struct pause_args *args)
{
	static const struct pause_args end = { .length_ms = 0 };

	for (const struct named_job *job = jobs->first; job != NULL; job = job->next)
		if (job->pause != NULL) {
			refuse_second_pause(jobs, job, job->pause->token);
			return 1;
		}

	if (make_tokens(jobs) == -1 || send_to_all(jobs, args) == -1)
		return -1;

	/* VERDICT_HELD means that somebody else has just paused the job with the same note.  In
	 * that case, end all pauses that this call has begun. */
	for (const struct named_job *job = jobs->first; job != NULL; job = job->next)
		if (job->verdict == VERDICT_HELD) {
			char other[TOKEN_MAX];

			memcpy(other, job->holder, sizeof(other));
			if (send_to_all(jobs, &end) == -1)
				return -1;
			refuse_second_pause(jobs, job, other);
			return 1;
		}
	return 0;
}

static int
print_pauses(const struct named_jobs *jobs)
{
	int64_t length_ms = jobs->cfg->pause_ms;
	struct buf text = { 0 };

	for (const struct named_job *job = jobs->first; job != NULL; job = job->next) {
		job_text_begin_line(&text, job->name);
		if (length_ms > 0)
			buf_printf(&text, "paused for %s\n", TEXT_EXACT_DURATION(length_ms));
		else
			buf_puts(&text, "paused until --resume\n");
	}
	return query_print(jobs->cfg, jobs->outcome, &text);
}

/* --- waiting for the commands --------------------------------------------- */

/* Until when --pause waits for a run that is part of its job, and for any other command. */
struct deadlines {
	int64_t job_at, other_at;
};

static bool
has_command(const struct named_job *job)
{
	return job->verdict == VERDICT_OK && job->holder[0] != '\0';
}

static int64_t
get_deadline(const struct named_job *job, struct deadlines until)
{
	return job->is_outside_job ? until.other_at : until.job_at;
}

static bool
has_to_wait(const struct named_job *job, struct deadlines until)
{
	return has_command(job) && system_now() < get_deadline(job, until);
}

static void
explain_wait(const struct named_jobs *jobs, const struct named_job *job)
{
	char id[TOKEN_ID_LEN + 1];
	const struct suggestion stop = { "stop", job->name, token_id(job->holder, id), NULL };
	struct log log = log_of_job(jobs, job);

	if (job->is_outside_job)
		log_say_event(&log, message_level_for_person(), LOG_DETAIL,
		    "waiting for another command that is using the lock: %s",
		    MESSAGE_HOLDER(job->holder));
	else
		log_say_event(&log, message_level_for_person(), LOG_DETAIL,
		    "waiting for the run by %s (to end it: %s)", MESSAGE_HOLDER(job->holder),
		    SUGGESTION_TEXT(jobs->cfg, stop));
}

static void
explain_waits(const struct named_jobs *jobs, struct deadlines until)
{
	for (const struct named_job *job = jobs->first; job != NULL; job = job->next)
		if (has_to_wait(job, until))
			explain_wait(jobs, job);
}

/* Polls until no command uses the job's lock, the pause has ended, or the deadline has passed.  The
 * query is opened for the job's own key, so that in a cluster, it follows a failover of the primary
 * that has this key. */
static int
await_job(const struct named_jobs *jobs, struct named_job *job, const struct pause_args *args,
    struct deadlines until)
{
	[[gnu::cleanup(query_close)]] struct query q;
	const struct question question = { LOCK_PAUSE, &q.client.lock, .pause = args };

	if (query_open_for_key(&q, jobs->cfg, NULL, job->name, jobs->outcome) == -1)
		return -1;

	q.waits_until = jobs->waits_until;
	memcpy(q.client.lock.grant.token, job->token, sizeof(job->token));
	if (job->outer_tokens != NULL)
		lock_add_outer_tokens(&q.client.lock, job->outer_tokens);

	for (int64_t poll_ms = 10;; poll_ms = MIN(2 * poll_ms, POLL_MAX_MS)) {
		if (query_ask(&q, &question, NULL, NULL) == -1)
			return -1;

		named_jobs_note_answer(job, &q.answer);
		if (!has_to_wait(job, until))
			return 0;
		query_pause(&q, MIN(get_deadline(job, until), system_now_plus(poll_ms)));
	}
}

/* Waits for one job after the other.  In the meantime, the pause of an earlier job may end, or a
 * command may get its lock.  So all jobs are then checked again, in batches, until no job has to be
 * waited for. */
static int
await_jobs(struct named_jobs *jobs, const struct pause_args *args, struct deadlines until)
{
	for (;;) {
		bool has_waited = false;

		for (struct named_job *job = jobs->first; job != NULL; job = job->next) {
			if (!has_to_wait(job, until))
				continue;
			has_waited = true;
			if (await_job(jobs, job, args, until) == -1)
				return -1;
		}

		if (!has_waited)
			return 0;
		if (named_jobs_send(jobs, args) == -1)
			return -1;
	}
}

/*
 * A command outside the job may be waiting for this process, as in "rlock -k db ssh HOST rlock
 * --pause db", so --pause waits for such a command only with -w.  Without -w, it still waits for up
 * to SCRIPT_GRANT_MS, because the holder may be a run that the pause is about to skip, or another
 * job that is releasing its locks one by one.
 */
static int
await_commands(struct named_jobs *jobs, const struct pause_args *args, int64_t deadline)
{
	struct deadlines until = { deadline, jobs->cfg->wait_ms == CONFIG_FOREVER ? 0 : deadline };

	explain_waits(jobs, until);
	if (await_jobs(jobs, args, until) == -1)
		return -1;

	until.other_at = MIN(deadline, system_now_plus(SCRIPT_GRANT_MS));
	return await_jobs(jobs, args, until);
}

static void
report_other_command(const struct named_jobs *jobs, const struct named_job *job)
{
	const struct suggestion status = { .action = "status", .key = job->name };
	struct log log = log_of_job(jobs, job);

	log_say(&log, LOG_LEVEL_NORMAL,
	    "paused, but another command is using the lock: %s (%sto see whether it has ended: %s)",
	    MESSAGE_HOLDER(job->holder),
	    jobs->cfg->wait_ms == CONFIG_FOREVER ? "to wait next time, add -w; " : "",
	    SUGGESTION_TEXT(jobs->cfg, status));
}

static void
report_unless_idle(const struct named_jobs *jobs, const struct named_job *job)
{
	struct log log = log_of_job(jobs, job);

	if (job->verdict != VERDICT_OK)
		log_say(&log, LOG_LEVEL_NORMAL,
		    "the pause has already ended, so the job may be running (-t has expired, --resume was used, or the server has lost the pause)");
	else if (!has_command(job))
		return;
	else if (job->is_outside_job)
		report_other_command(jobs, job);
	else
		log_say(&log, LOG_LEVEL_NORMAL, "paused, but it is still being run by %s",
		    MESSAGE_HOLDER(job->holder));
	jobs->outcome->kind = OUTCOME_BUSY;
}

static int
pause_and_wait(struct named_jobs *jobs, int64_t deadline)
{
	const struct config *cfg = jobs->cfg;
	struct pause_args args = { .length_ms =
				       cfg->pause_ms > 0 ? cfg->pause_ms : CONFIG_TTL_MAX_MS,
		.is_timed = cfg->pause_ms > 0 };
	int status = begin_pauses(jobs, &args);

	if (status != 0)
		return status;

	args.only_checks = true;
	if (print_pauses(jobs) == -1 || await_commands(jobs, &args, deadline) == -1) {
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "the jobs stay paused, but a run may not have ended yet");
		return -1;
	}

	jobs->outcome->kind = OUTCOME_RAN;
	for (const struct named_job *job = jobs->first; job != NULL; job = job->next)
		report_unless_idle(jobs, job);
	return 0;
}

int
cmd_pause(const struct config *cfg, struct outcome *o)
{
	int64_t deadline =
	    cfg->wait_ms == CONFIG_FOREVER ? TIME_NEVER : system_now_plus(cfg->wait_ms);
	[[gnu::cleanup(named_jobs_destroy)]] struct named_jobs jobs;
	int status = named_jobs_find(&jobs, cfg, o);

	if (status == 0)
		status = pause_and_wait(&jobs, deadline);
	return status == -1 ? -1 : 0;
}
