/* SPDX-License-Identifier: MIT */
/*
 * cmd_resume: --resume ends the pauses that have its note, and says what still keeps each job from
 * running.  A request names the token of one pause, so it cannot end a later one with the same note.
 */
#include "commands/commands.h"

#include <inttypes.h>
#include <string.h>

#include "util/log.h"
#include "schedule/zone.h"
#include "options/suggestion.h"
#include "output/job_text.h"
#include "output/messages.h"
#include "commands/named_jobs.h"

static void
put_advice(struct buf *out, const struct config *cfg, const char *lead, struct suggestion s)
{
	buf_printf(out, " (%s %s)\n", lead, SUGGESTION_TEXT(cfg, s));
}

static bool
stays_paused(const struct named_job *job)
{
	return job->status.pause_count > (job->pause != NULL ? 1U : 0U);
}

static void
put_other_pauses(struct buf *out, const struct config *cfg, const struct named_job *job)
{
	const struct job_pause *end = job->status.pauses + job->status.pause_count;
	char text[JOB_TEXT_MAX];
	struct token_fields f;

	for (const struct job_pause *pause = job->status.pauses; pause < end; pause++) {
		if (pause == job->pause)
			continue;

		token_parse(pause->token, strlen(pause->token), true, &f);
		job_text_begin_line(out, job->name);
		buf_printf(out, "stays %s", job_text_describe_pause(pause, text));
		put_advice(out, cfg, "to end that:",
		    (struct suggestion) {
			"resume", job->name, NULL, f.note[0] != '\0' ? f.note : NULL });
	}
}

static void
put_acquirers(struct buf *out, const struct config *cfg, const struct named_job *job)
{
	const struct lock_status *s = &job->status;

	for (size_t i = 0; i < s->holder_count; i++) {
		if (!token_is_from_acquire(s->holders[i].token))
			continue;

		job_text_begin_line(out, job->name);
		buf_printf(out, "its runs wait for the lock, which was taken with --acquire by %s",
		    MESSAGE_HOLDER(s->holders[i].token));
		put_advice(out, cfg, "see",
		    (struct suggestion) { .action = "status", .key = job->name });
	}
}

static void
put_skipped_runs(struct buf *out, const struct config *cfg, const struct named_job *job)
{
	const struct job *record = &job->status.job;

	/* While an attempt is still running, no run was missed: the pause has only turned away the
	 * hosts that waited for that attempt. */
	if (record->skips == 0 || record->running_since_ms >= 0)
		return;

	const char *when = ZONE_MINUTE(NULL, record->skipped_ms);
	job_text_begin_line(out, job->name);
	if (record->skips == 1)
		buf_printf(out, "a run was skipped at %s", when);
	else
		buf_printf(out, "%" PRId64 " runs were skipped, the last at %s", record->skips,
		    when);

	if (stays_paused(job))
		buf_puts(out, "\n");
	else
		put_advice(out, cfg, "to run it now:",
		    (struct suggestion) { .action = "run-now", .key = job->name });
}

static int
print_jobs(const struct named_jobs *jobs)
{
	struct buf text = { 0 };

	for (const struct named_job *job = jobs->first; job != NULL; job = job->next) {
		if (job->pause != NULL && !stays_paused(job)) {
			job_text_begin_line(&text, job->name);
			buf_puts(&text, "resumed\n");
		}
		put_other_pauses(&text, jobs->cfg, job);
		put_acquirers(&text, jobs->cfg, job);
		put_skipped_runs(&text, jobs->cfg, job);
	}
	return query_print(jobs->cfg, jobs->outcome, &text);
}

static int
end_pauses(struct named_jobs *jobs)
{
	static const struct pause_args end = { .length_ms = 0 };
	const struct config *cfg = jobs->cfg;
	bool has_pause = false;

	for (struct named_job *job = jobs->first; job != NULL; job = job->next)
		if (job->pause != NULL) {
			memcpy(job->token, job->pause->token, sizeof(job->token));
			has_pause = true;
		}

	if (has_pause && named_jobs_send(jobs, &end) == -1)
		return fault_prefix(&jobs->outcome->fault, "some of the jobs may still be paused");
	if (print_jobs(jobs) == -1)
		return -1;

	jobs->outcome->kind = OUTCOME_RAN;
	if (has_pause)
		return 0;

	jobs->outcome->status = NAMED_JOBS_NOT_FOUND;
	if (cfg->note == NULL || cfg->note[0] == '\0')
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "no pause has ended, because these jobs have none without a note");
	else
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "no pause has ended, because these jobs have none with the note '%s'",
		    cfg->note);
	return 0;
}

int
cmd_resume(const struct config *cfg, struct outcome *o)
{
	[[gnu::cleanup(named_jobs_destroy)]] struct named_jobs jobs;
	int status = named_jobs_find(&jobs, cfg, o);

	if (status == 0)
		status = end_pauses(&jobs);
	return status == -1 ? -1 : 0;
}
