/* SPDX-License-Identifier: MIT */
#include "output/job_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/json.h"
#include "util/text.h"
#include "output/list_text.h"
#include "output/status_parts.h"

#define WHO_MAX (3 * TOKEN_FIELD_MAX + 40)

static void
write_user_and_host(const char *token, char *out, size_t cap)
{
	struct token_fields f;

	token_parse(token, strlen(token), false, &f);
	snprintf(out, cap, "%s@%s", f.user, f.host);
}

/* --- runs ------------------------------------------------------------------ */

void
job_text_put_history_header(struct buf *out)
{
	buf_printf(out, "%-19s  %9s  %9s  %4s  %-11s  %s\n", "START", "WAITED",
	    "RAN", "EXIT", "OUTCOME", "BY");
}

/* Writes a duration such as "3.2 s", or "-" if ms is negative, which means unknown. */
static const char *
format_duration_if_known(int64_t ms, char *out)
{
	return ms < 0 ? strcpy(out, "-") : status_format_duration(ms, out);
}

/* Appends the line of --runs for one run.  The line is cut to `columns` screen columns, unless that
 * is 0. */
void
job_text_put_history_line(struct buf *out, size_t columns,
    const struct job_run *run)
{
	char when[32], waited[32], ran[32], status[24] = "-", who[WHO_MAX];
	char line[WHO_MAX + 100];
	struct token_fields f;

	token_parse(run->token, strlen(run->token), false, &f);
	snprintf(who, sizeof(who), "%s@%s:%" PRId64 "%s%s", f.user, f.host,
	    f.pid, f.note[0] == '\0' ? "" : ", ", f.note);
	if (run->status >= 0)
		snprintf(status, sizeof(status), "%" PRId64, run->status);
	snprintf(line, sizeof(line), "%-19s  %9s  %9s  %4s  %-11s  %s",
	    text_format_local_time(run->acquired_ms, when, sizeof(when)),
	    format_duration_if_known(run->wait_ms, waited),
	    format_duration_if_known(run->run_ms, ran), status, run->outcome,
	    who);
	list_text_put_line(out, line, columns);
}

/* Writes when the run got the lock, how it ended, and who ran it, for example
 * "2026-12-17 08:19:29, exit 0, ann@laptop". */
void
job_text_summarize_run(const struct job_run *run, char *out, size_t cap)
{
	char when[32], who[WHO_MAX], how[32];

	write_user_and_host(run->token, who, sizeof(who));
	if (strcmp(run->outcome, "ran") == 0)
		snprintf(how, sizeof(how), "exit %" PRId64, run->status);
	else
		snprintf(how, sizeof(how), "%s", run->outcome);
	snprintf(out, cap, "%s, %s, %s",
	    text_format_local_time(run->acquired_ms, when, sizeof(when)), how,
	    who);
}

static void
put_run_json_fields(struct buf *out, const struct job_run *run)
{
	json_put_number_or_null(out, "acquired_ms", run->acquired_ms);
	json_put_number_or_null(out, "wait_ms", run->wait_ms);
	json_put_number_or_null(out, "run_ms", run->run_ms);
	json_put_number_or_null(out, "exit_status", run->status);
	json_put_text_or_null(out, "outcome", run->outcome);
	status_put_token_fields_json(out, run->token);
}

void
job_text_put_run_json(struct buf *out, const char *key,
    const struct job_run *run)
{
	json_open_object(out, NULL);
	json_put_text_or_null(out, "key", key);
	put_run_json_fields(out, run);
	json_close_document(out);
}

/* Appends the member "last_run" to a JSON object.  It is null if the server remembers no run. */
void
job_text_put_last_run_json(struct buf *out, const struct lock_status *s)
{
	if (s->run_count == 0) {
		json_put_text_or_null(out, "last_run", "");
		return;
	}
	json_open_object(out, "last_run");
	put_run_json_fields(out, &s->runs[0]);
	json_close_object(out);
}

/* --- the last success ------------------------------------------------------ */

/* Returns the time since the last success, or since the first run if the job has
 * never succeeded.  Returns -1 if the server remembers no run with --every. */
static int64_t
get_time_since_success(const struct lock_status *s)
{
	int64_t ms = s->now_ms - s->job.success.ended_ms;

	/* ms can be negative if the server's clock was set back. */
	return s->job.every_ms == 0 ? -1 : ms > 0 ? ms : 0;
}

/* Appends the column headings of --overdue.  `width` is the width of the longest key. */
void
job_text_put_overdue_header(struct buf *out, size_t width)
{
	buf_printf(out, "%-*s  %14s  %9s  %s\n",
	    list_text_key_field_width("KEY", width), "KEY", "NO SUCCESS FOR",
	    "ALLOWED", "LAST SUCCESS");
}

/* Appends the line of --overdue for one job.  `width` is the width of the longest key.  The line is
 * cut to `columns` screen columns, unless that is 0. */
void
job_text_put_overdue_line(struct buf *out, const char *key, size_t width,
    size_t columns, const struct lock_status *s)
{
	const struct once_marker *last = &s->job.success;
	char shown[4 * 1024 + 1], late[32], allowed[32], when[32];
	char who[WHO_MAX], line[6 * 1024];

	text_escape(shown, sizeof(shown), key, strlen(key));
	write_user_and_host(last->token, who, sizeof(who));
	snprintf(line, sizeof(line), "%-*s  %14s  %9s  %s%s%s",
	    list_text_key_field_width(shown, width), shown,
	    status_format_duration(get_time_since_success(s), late),
	    status_format_duration(s->job.overdue_after_ms, allowed),
	    s->job.succeeded ?
		text_format_local_time(last->ended_ms, when, sizeof(when)) :
		"never",
	    s->job.succeeded ? ", " : "", s->job.succeeded ? who : "");
	list_text_put_line(out, line, columns);
}

/* Appends the job's --every and --overdue-after, and its last success, to a JSON object. */
void
job_text_put_schedule_and_success_json(struct buf *out,
    const struct lock_status *s)
{
	const struct job *job = &s->job;
	bool known = job->every_ms > 0;

	json_put_number_or_null(out, "every_ms", known ? job->every_ms : -1);
	json_put_number_or_null(out, "overdue_after_ms",
	    known ? job->overdue_after_ms : -1);
	json_put_number_or_null(out, "no_success_ms",
	    get_time_since_success(s));
	if (!known || !job->succeeded) {
		json_put_text_or_null(out, "success", "");
		return;
	}
	json_open_object(out, "success");
	json_put_number_or_null(out, "ended_ms", job->success.ended_ms);
	json_put_number_or_null(out, "run_ms", job->success.run_ms);
	status_put_token_fields_json(out, job->success.token);
	json_close_object(out);
}

/* Appends the line of JSON that --overdue --json prints for one job. */
void
job_text_put_overdue_json(struct buf *out, const char *key,
    const struct lock_status *s)
{
	json_open_object(out, NULL);
	json_put_text_or_null(out, "key", key);
	job_text_put_schedule_and_success_json(out, s);
	json_close_document(out);
}
