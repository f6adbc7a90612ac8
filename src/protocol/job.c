/* SPDX-License-Identifier: MIT */
#include "protocol/job.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "util/parse.h"
#include "util/text.h"

#define DAY_MS (86400 * INT64_C(1000))
#define STOPPED_BY " stopped by "

/* The numbers in the record of scripts/period.lua. */
enum {
	EVERY,
	OVERDUE_AFTER,
	ASKED,
	DONE_ID,
	DONE_START,
	DONE_NEXT,
	DONE_ASKED,
	ID,
	DUE,
	DUE_AFTER,
	TIMED,
	TRY_ID,
	TRY_START,
	TRY_NEXT,
	TRIES,
	LIMIT,
	STOPPED,
	MISSED_AT,
	MISSED_NEXT,
	SHRINK_TO,
	PERIOD_NUMBERS
};

/* A job that has died stays overdue for at least a year. */
int64_t
job_remember_ms(int64_t overdue_after_ms)
{
	if (overdue_after_ms == 0)
		return 30 * DAY_MS;
	return MAX(10 * overdue_after_ms, overdue_after_ms + 366 * DAY_MS);
}

int
once_marker_parse(struct once_marker *marker, const char *text)
{
	if (parse_number_and_blank(&text, &marker->ended_ms) == -1 ||
	    parse_number_and_blank(&text, &marker->run_ms) == -1)
		return -1;
	snprintf(marker->token, sizeof(marker->token), "%s", text);
	return 0;
}

/* Parses the text that the server stores for --every: the values of --every and --overdue-after,
 * the time at which the last successful run asked for the lock (0 if none has succeeded), and the
 * marker of that run.  Returns 0 or -1. */
int
job_parse(struct job *job, const char *text)
{
	memset(job, 0, sizeof(*job));
	if (parse_number_and_blank(&text, &job->every_ms) == -1 ||
	    parse_number_and_blank(&text, &job->overdue_after_ms) == -1 ||
	    parse_number_and_blank(&text, &job->asked_ms) == -1 ||
	    once_marker_parse(&job->success, text) == -1)
		return -1;
	job->succeeded = job->asked_ms > 0;
	return 0;
}

int
job_parse_period(struct job *job, const char *text)
{
	int64_t n[PERIOD_NUMBERS];
	size_t i, len;

	for (i = 0; i < PERIOD_NUMBERS; i++)
		if (parse_number_and_blank(&text, &n[i]) == -1)
			return -1;
	if (text[len = strcspn(text, " ")] == '\0')
		return -1;
	/* An earlier release may have recorded a success since, or its own
	 * --every. */
	if (n[ASKED] != job->asked_ms)
		return 0;
	snprintf(job->token, sizeof(job->token), "%.*s", (int)len, text);
	job->attempts = n[TRIES];
	job->attempts_until_ms = n[TRY_NEXT];
	job->closed = n[STOPPED] != 0 || (n[LIMIT] > 0 && n[TRIES] >= n[LIMIT]);
	if (n[ID] == 0 || n[EVERY] != job->every_ms ||
	    n[OVERDUE_AFTER] != job->overdue_after_ms)
		return 0;
	snprintf(job->schedule, sizeof(job->schedule), "%s", text + len + 1);
	job->due_ms = n[DUE];
	job->due_after_ms = n[DUE_AFTER];
	job->overdue_after_given = n[TIMED] != 0;
	return 0;
}

void
job_format_outcome(char out[JOB_OUTCOME_MAX], const char *outcome,
    int64_t gap_ms)
{
	if (gap_ms <= 0 ||
	    snprintf(out, JOB_OUTCOME_MAX, "%s+%" PRId64, outcome, gap_ms) >=
		JOB_OUTCOME_MAX)
		snprintf(out, JOB_OUTCOME_MAX, "%s", outcome);
}

static void
split_gap_from_outcome(struct job_run *run)
{
	char *plus = strchr(run->outcome, '+');

	if (plus == NULL)
		return;
	*plus++ = '\0';
	run->gap_ms = parse_digits(plus, strlen(plus), 0, INT64_MAX);
}

/* Parses one run of --history, "WAIT_MS RUN_MS STATUS OUTCOME TOKEN".  Returns 0 or -1. */
int
job_run_parse(struct job_run *run, const char *text)
{
	const char *stop = strstr(text, STOPPED_BY);
	size_t len;

	run->wait_ms = run->run_ms = run->status = run->gap_ms = -1;
	run->outcome[0] = '\0';
	/* If the end of the run was not recorded, the text is only its token. */
	if (!token_is_valid(text, strlen(text))) {
		if (parse_number_and_blank(&text, &run->wait_ms) == -1 ||
		    parse_number_and_blank(&text, &run->run_ms) == -1 ||
		    parse_number_and_blank(&text, &run->status) == -1)
			return -1;
		len = strcspn(text, " ");
		if (len == 0 || len >= sizeof(run->outcome) ||
		    text[len] == '\0')
			return -1;
		memcpy(run->outcome, text, len);
		run->outcome[len] = '\0';
		split_gap_from_outcome(run);
		text += len + 1;
	}
	len =
	    stop != NULL && stop >= text ? (size_t)(stop - text) : strlen(text);
	snprintf(run->token, sizeof(run->token), "%.*s", (int)len, text);
	text += len + (text[len] != '\0' ? strlen(STOPPED_BY) : 0);
	text_escape(run->stopped_by, sizeof(run->stopped_by), text,
	    strlen(text));
	return 0;
}

static bool
is_late(const struct job *job, bool running, int64_t now_ms)
{
	if (job->schedule[0] == '\0' || job->overdue_after_given)
		return now_ms - job->success.ended_ms > job->overdue_after_ms;
	return now_ms > job->due_after_ms ||
	    (!running &&
		now_ms - job->due_ms >
		    MIN(JOB_GRACE_MS, (job->due_after_ms - job->due_ms) / 2));
}

bool
job_is_overdue(const struct job *job, bool running, int64_t now_ms)
{
	return job->every_ms > 0 &&
	    ((job->closed && !running) || is_late(job, running, now_ms));
}

enum job_state
job_get_state(const struct job *job, bool running, int64_t now_ms)
{
	/* With --every DUR, attempts count for only half of the period. */
	int64_t slack_ms =
	    job->schedule[0] == '\0' ? job->every_ms : JOB_GRACE_MS;

	if (job->every_ms == 0)
		return JOB_NONE;
	if (job->closed && !running &&
	    now_ms - job->attempts_until_ms <= slack_ms)
		return JOB_FAILED;
	if (job_is_overdue(job, running, now_ms))
		return JOB_OVERDUE;
	if (running)
		return JOB_RUNNING;
	return job->attempts > 0 || !job->succeeded ? JOB_FAILED : JOB_OK;
}

const char *
job_state_word(enum job_state state)
{
	static const char *const words[] = { [JOB_NONE] = "",
		[JOB_RUNNING] = "running",
		[JOB_OK] = "ok",
		[JOB_FAILED] = "failed",
		[JOB_OVERDUE] = "overdue" };

	return words[state];
}

/* Fills in a run whose end was not recorded.  If the run holds the lock, it is still running.
 * Otherwise it has died or lost the lock, and its outcome is "vanished". */
void
job_run_set_unfinished(struct job_run *run, bool holds_lock, int64_t now_ms)
{
	strcpy(run->outcome, holds_lock ? "running" : "vanished");
	if (holds_lock)
		run->run_ms = now_ms - run->acquired_ms;
}
