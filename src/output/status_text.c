/* SPDX-License-Identifier: MIT */
/*
 * status_text: anybody may have written the keys and the tokens on the server,
 * so control characters in them are escaped.
 */
#include "output/status_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/json.h"
#include "util/text.h"
#include "output/holder_text.h"
#include "output/job_text.h"

/* A line has 79 columns, and its label, such as "  holder   ", takes 11 of
 * them. */
#define TEXT_WIDTH (79 - 11)
#define KEY_SHOWN_MAX 30
#define WHO_MAX (3 * TOKEN_FIELD_MAX + 40)
#define DESCRIPTION_MAX (WHO_MAX + 100)

/* --- parts ---------------------------------------------------------------- */

/* Writes a duration such as "3.2 s", or "-" if ms is negative, which means
 * unknown. */
static const char *
format_duration_if_known(int64_t ms, char *out)
{
	return ms < 0 ? strcpy(out, "-") : text_format_duration(ms, out);
}

/* Returns how the lock is held, such as "shared" or "4 slots"; only "N slots"
 * is stored in out.  "foreign" means that another program has written the key,
 * as its own lock or as other data. */
static const char *
describe_mode(const struct lock_status *s, char *out, size_t cap)
{
	switch (s->mode) {
	case LOCK_STATUS_FREE:
		return s->held_back_ms > 0 ? "held back" : "free";
	case LOCK_STATUS_EXCLUSIVE:
		return "exclusive";
	case LOCK_STATUS_SHARED:
		return "shared";
	case LOCK_STATUS_FOREIGN:
		return "foreign";
	case LOCK_STATUS_SLOTS:
		snprintf(out, cap, "%d slots", s->slots);
		return out;
	}
	return "";
}

static const char *
describe_waiter_kind(struct lock_kind kind)
{
	return kind.mode == MODE_EXCLUSIVE ? "exclusive" :
	    kind.mode == MODE_SHARED	   ? "shared" :
					     "slot";
}

/* Returns the word for the state of the lock.  "foreign" means that another
 * program has written the key.  "cooling" means that the lock was released, but
 * --min-hold keeps it taken. */
static const char *
describe_state(const struct lock_status *s)
{
	return s->mode == LOCK_STATUS_FREE  ? "free" :
	    s->mode == LOCK_STATUS_FOREIGN  ? "foreign" :
	    lock_status_is_only_min_hold(s) ? "cooling" :
					      "held";
}

/* Returns the time since the last success, or since the first run if the job
 * has never succeeded.  Returns -1 if the server remembers no run with
 * --every. */
static int64_t
get_time_since_success(const struct lock_status *s)
{
	int64_t ms = s->now_ms - s->job.success.ended_ms;

	/* ms can be negative if the server's clock was set back. */
	return s->job.every_ms == 0 ? -1 : ms > 0 ? ms : 0;
}

/* Returns the width for "%-*s" that pads this key to `longest` columns.
 * printf(3) counts bytes, so the result is larger if the key has multibyte
 * characters.  Keys are padded to at most 30 columns; a longer key moves the
 * rest of its line to the right. */
static int
key_field_width(const char *key, size_t longest)
{
	size_t len = strlen(key);
	size_t width = longest < 3  ? 3 :
	    longest < KEY_SHOWN_MAX ? longest :
				      KEY_SHOWN_MAX;
	size_t columns = text_count_columns(key, len);

	return (int)(len + (columns < width ? width - columns : 0));
}

/* Append `line` and a newline.  The line is cut to `columns`, the width of the
 * terminal, unless that is 0. */
static void
put_line(struct buf *out, const char *line, size_t columns)
{
	size_t len = strlen(line);

	if (columns > 0)
		len = text_len_fitting_columns(line, len, columns);
	buf_put(out, line, len);
	buf_puts(out, "\n");
}

/* --- --status ------------------------------------------------------------- */

/* Returns how many bytes of text to put on the next line.  A text that does not
 * fit is broken after the last comma that fits.  If there is no such comma, the
 * line becomes too long: it ends after the first comma, or at the end of the
 * text. */
static size_t
length_of_next_line(const char *text)
{
	const char *at = text, *comma;
	size_t len = 0, whole = strlen(text);

	if (text_count_columns(text, whole) <= TEXT_WIDTH)
		return whole;
	while ((comma = strstr(at, ", ")) != NULL &&
	    (len == 0 ||
		text_count_columns(text, (size_t)(comma + 1 - text)) <=
		    TEXT_WIDTH)) {
		len = (size_t)(comma + 1 - text);
		at = comma + 2;
	}
	return len == 0 ? whole : len;
}

/* Writes `head`, such as "holder", and the text next to it.  If the line is
 * longer than 79 columns, the text continues on the next lines. */
static void
put_wrapped_line(struct buf *out, const char *head, const char *text)
{
	size_t len = length_of_next_line(text);

	buf_printf(out, "  %-8s %.*s\n", head, (int)len, text);
	for (text += len; *text != '\0'; text += len) {
		text += strspn(text, " ");
		len = length_of_next_line(text);
		buf_printf(out, "  %-8s %.*s\n", "", (int)len, text);
	}
}

static void
put_steps(struct buf *out, const struct lock_status *s, const char *holder)
{
	const struct lock_status_step *step = NULL;
	char who[DESCRIPTION_MAX];

	while ((step = lock_status_next_step(s, holder, step)) != NULL) {
		holder_text_describe_with_time(step->token, strlen(step->token),
		    who, sizeof(who));
		put_wrapped_line(out, "--token", who);
	}
}

static void
put_holders(struct buf *out, const struct lock_status *s)
{
	char who[DESCRIPTION_MAX], left[32], slot[32];
	struct lock_status_holder h;
	size_t i;

	for (i = 0; i < s->holder_count; i++) {
		h = s->holders[i];
		holder_text_describe_with_time(h.token, strlen(h.token), who,
		    sizeof(who));
		slot[0] = '\0';
		if (h.slot >= 0)
			snprintf(slot, sizeof(slot), "slot %d, ", (int)h.slot);
		put_wrapped_line(out, "holder", who);
		buf_printf(out, "  %-8s %s%s%s\n", "", slot,
		    text_format_duration(h.left_ms, left),
		    h.left_ms < 0 ? "" : " left");
		put_steps(out, s, h.token);
	}
}

static void
put_hold_back(struct buf *out, const struct lock_status *s)
{
	char left[32], line[160];

	if (s->held_back_ms == 0)
		return;
	snprintf(line, sizeof(line),
	    "nobody gets the lock for another %s, since an earlier holder may still be running, unless you use --break",
	    text_format_duration(s->held_back_ms, left));
	put_wrapped_line(out, "outage", line);
}

static void
put_waiters(struct buf *out, const struct lock_status *s)
{
	char who[DESCRIPTION_MAX], line[DESCRIPTION_MAX + 60], number[32];
	struct lock_status_waiter w;
	size_t i;

	if (s->waiting > 0)
		buf_printf(out, "  waiting  %" PRId64 "\n", s->waiting);
	for (i = 0; i < s->waiter_count; i++) {
		w = s->waiters[i];
		holder_text_describe_with_time(w.token, strlen(w.token), who,
		    sizeof(who));
		snprintf(number, sizeof(number), "%5zu.", i + 1);
		snprintf(line, sizeof(line), "%s, %s%s",
		    describe_waiter_kind(w.kind), who,
		    w.listens ? "" : ", polling or dead");
		put_wrapped_line(out, number, line);
	}
	if (s->waiting > (int64_t)s->waiter_count && s->waiter_count > 0)
		buf_puts(out, "    ...\n");
}

/* Writes when the successful run ended, how long it took, and who ran it. */
static void
put_successful_run(struct buf *out, const char *head,
    const struct once_marker *m)
{
	char who[DESCRIPTION_MAX], when[32], took[32], line[120];

	holder_text_describe(m->token, strlen(m->token), who, sizeof(who));
	text_format_local_time(m->ended_ms, when, sizeof(when));
	snprintf(line, sizeof(line), "%s%safter %s, by", when,
	    when[0] == '\0' ? "" : ", ", text_format_duration(m->run_ms, took));
	put_wrapped_line(out, head, line);
	put_wrapped_line(out, "", who);
}

/* Writes the success that makes --once skip the job, and how long the server
 * remembers it. */
static void
put_once_success(struct buf *out, const struct lock_status *s)
{
	char left[32];

	if (!s->done)
		return;
	put_successful_run(out, "done", &s->marker);
	if (s->once_marker_left_ms < 0)
		buf_printf(out, "  %-8s remembered forever (--once)\n", "");
	else
		buf_printf(out, "  %-8s remembered for another %s (--once)\n",
		    "", text_format_duration(s->once_marker_left_ms, left));
}

static void
put_schedule(struct buf *out, const struct lock_status *s)
{
	char text[JOB_TEXT_MAX], every[32], after[32];
	const struct job *job = &s->job;

	if (job->schedule[0] != '\0')
		put_wrapped_line(out, "every",
		    job_text_describe_schedule(job, s->now_ms, text));
	else
		buf_printf(out,
		    "  %-8s %s, overdue after %s without success%s\n", "every",
		    text_format_duration(job->every_ms, every),
		    text_format_duration(job->overdue_after_ms, after),
		    job->succeeded ? "" : " (none so far)");
	if (job_text_describe_rival(job, text) != NULL)
		put_wrapped_line(out, "warning", text);
}

static void
put_job(struct buf *out, const struct lock_status *s)
{
	const struct job *job = &s->job;
	char text[JOB_TEXT_MAX];

	if (s->run_count > 0)
		put_wrapped_line(out, "last run",
		    job_text_summarize_run(&s->runs[0], text));
	if (job->every_ms == 0)
		return;
	if (job->succeeded)
		put_successful_run(out, "success", &job->success);
	if (job->failure.at_ms > 0)
		put_wrapped_line(out, "failure",
		    job_text_summarize_failure(&job->failure, text));
	put_wrapped_line(out, "job",
	    job_text_describe_state(job, s->now_ms, text));
	put_schedule(out, s);
}

void
status_text_put_lock(struct buf *out, const char *key,
    const struct lock_status *s)
{
	char shown[4 * 1024 + 1], mode[32];

	text_escape(shown, sizeof(shown), key, strlen(key));
	if (s->mode == LOCK_STATUS_FREE)
		buf_printf(out, "%s: free%s\n", shown,
		    s->held_back_ms > 0 ? ", but held back" : "");
	else if (s->mode == LOCK_STATUS_FOREIGN)
		buf_printf(out, "%s: not an rlock lock (Redis type: %s)\n",
		    shown, s->type);
	else
		buf_printf(out, "%s: %s, %s%s\n", shown, describe_state(s),
		    describe_mode(s, mode, sizeof(mode)),
		    s->holder_count > 1 && s->mode == LOCK_STATUS_EXCLUSIVE ?
			", by nested runs" :
			"");
	put_holders(out, s);
	put_hold_back(out, s);
	put_waiters(out, s);
	put_once_success(out, s);
	put_job(out, s);
	if (s->fence >= 0)
		buf_printf(out, "  fence    %" PRId64 "\n", s->fence);
}

/* --- the tables of --list, --runs and --overdue --------------------------- */

/* Describes the first holder.  If that is an rlock, writes "USER@HOST:PID", how
 * many others there are, and since when a job runs.  Without a holder, writes how
 * the job has failed, how the last run ended, the type of a key that is not a lock, or "-". */
static void
write_holder_column(const struct lock_status *s, char out[JOB_TEXT_MAX])
{
	const size_t cap = JOB_TEXT_MAX;
	struct lock_status_holder h;
	struct token_fields f;
	char more[32] = "", since[ZONE_TIME_MAX];

	if (s->mode == LOCK_STATUS_FREE && s->held_back_ms > 0) {
		snprintf(out, cap,
		    "a holder from before an outage may still be running");
		return;
	}
	if (s->mode == LOCK_STATUS_FREE && job_has_failed_last(&s->job)) {
		job_text_summarize_failure(&s->job.failure, out);
		return;
	}
	if (s->mode == LOCK_STATUS_FREE && s->run_count > 0) {
		job_text_summarize_run(&s->runs[0], out);
		return;
	}
	if (s->holder_count == 0) {
		snprintf(out, cap, "%s",
		    s->mode == LOCK_STATUS_FOREIGN ? s->type : "-");
		return;
	}
	h = s->holders[0];
	token_parse(h.token, strlen(h.token), false, &f);
	if (s->holder_count > 1)
		snprintf(more, sizeof(more), " and %zu more",
		    s->holder_count - 1);
	if (!f.valid)
		holder_text_describe_with_time(h.token, strlen(h.token), out,
		    cap);
	else
		snprintf(out, cap, "%s%s@%s:%" PRId64 "%s%s%s",
		    f.min_hold ? "--min-hold, " : "", f.user, f.host, f.pid,
		    more, s->job.running_since_ms > 0 ? ", since " : "",
		    s->job.running_since_ms > 0 ?
			zone_format_minute(NULL, s->job.running_since_ms,
			    since) :
			"");
}

#define JOB_COLUMNS "%-7s  %-21s  %-21s  "

static void
write_job_columns(const struct lock_status *s, char *out, size_t cap)
{
	const struct job *job = &s->job;
	char last[ZONE_TIME_MAX], next[ZONE_TIME_MAX];

	if (job->every_ms == 0)
		snprintf(out, cap, JOB_COLUMNS, "-", "-", "-");
	else
		snprintf(out, cap, JOB_COLUMNS,
		    job_text_state_word(job, s->now_ms),
		    job->succeeded ?
			zone_format_minute(NULL, job->success.ended_ms, last) :
			"never",
		    zone_format_minute(NULL, job_text_next_ms(job, s->now_ms),
			next));
}

void
status_text_put_list_header(struct buf *out, size_t width, bool shows_jobs,
    bool shows_last_runs)
{
	buf_printf(out, "%-*s  ", key_field_width("KEY", width), "KEY");
	if (shows_jobs)
		buf_printf(out, JOB_COLUMNS, "JOB", "LAST SUCCESS", "NEXT");
	buf_printf(out, "%-10s  %9s  %4s  %s\n", "MODE", "LEFT", "WAIT",
	    shows_last_runs || shows_jobs ? "HOLDER OR LAST RUN" : "HOLDER");
}

void
status_text_put_list_line(struct buf *out, const char *key, size_t width,
    size_t columns, bool shows_jobs, const struct lock_status *s)
{
	char shown[4 * 1024 + 1], mode[32], left[32], who[JOB_TEXT_MAX];
	char line[8 * 1024], job[40 + 2 * ZONE_TIME_MAX] = "";

	text_escape(shown, sizeof(shown), key, strlen(key));
	write_holder_column(s, who);
	if (shows_jobs)
		write_job_columns(s, job, sizeof(job));
	snprintf(line, sizeof(line), "%-*s  %s%-10s  %9s  %4" PRId64 "  %s",
	    key_field_width(shown, width), shown, job,
	    describe_mode(s, mode, sizeof(mode)),
	    s->mode != LOCK_STATUS_FREE ?
		text_format_duration(s->left_ms, left) :
		s->held_back_ms > 0 ?
		text_format_duration(s->held_back_ms, left) :
		"-",
	    s->waiting, who);
	put_line(out, line, columns);
}

void
status_text_put_history_header(struct buf *out)
{
	buf_printf(out, "%-19s  %9s  %9s  %4s  %-11s  %s\n", "START", "WAITED",
	    "RAN", "EXIT", "OUTCOME", "BY");
}

/* The column BY. */
static void
write_who_has_run(const struct job_run *run, char out[JOB_TEXT_MAX])
{
	char length[32], gap[80] = "";
	struct token_fields f;

	if (strcmp(run->outcome, "unstarted") == 0) {
		job_text_describe_gap(run, out);
		return;
	}
	if (run->gap_ms >= 0)
		snprintf(gap, sizeof(gap), "retaken after a gap of %s, ",
		    text_format_duration(run->gap_ms, length));
	token_parse(run->token, strlen(run->token), false, &f);
	snprintf(out, JOB_TEXT_MAX, "%s%s@%s:%" PRId64 "%s%s%s%s", gap, f.user,
	    f.host, f.pid, f.note[0] == '\0' ? "" : ", ", f.note,
	    run->stopped_by[0] != '\0' ? ", stopped by " : "", run->stopped_by);
}

void
status_text_put_history_line(struct buf *out, size_t columns,
    const struct job_run *run)
{
	char when[32], waited[32], ran[32], status[24] = "-", who[JOB_TEXT_MAX];
	char line[JOB_TEXT_MAX + 200];

	write_who_has_run(run, who);
	if (run->status >= 0)
		snprintf(status, sizeof(status), "%" PRId64, run->status);
	snprintf(line, sizeof(line), "%-19s  %9s  %9s  %4s  %-11s  %s",
	    text_format_local_time(run->acquired_ms, when, sizeof(when)),
	    format_duration_if_known(run->wait_ms, waited),
	    format_duration_if_known(run->run_ms, ran), status,
	    job_text_outcome_word(run->outcome, run->status), who);
	put_line(out, line, columns);
}

void
status_text_put_overdue_header(struct buf *out, size_t width)
{
	buf_printf(out, "%-*s  %14s  %s\n", key_field_width("KEY", width),
	    "KEY", "NO SUCCESS FOR", "WHY");
}

void
status_text_put_overdue_line(struct buf *out, const char *key, size_t width,
    size_t columns, const struct lock_status *s)
{
	char shown[4 * 1024 + 1], late[32], why[JOB_TEXT_MAX], line[8 * 1024];

	text_escape(shown, sizeof(shown), key, strlen(key));
	snprintf(line, sizeof(line), "%-*s  %14s  %s",
	    key_field_width(shown, width), shown,
	    text_format_duration(get_time_since_success(s), late),
	    job_text_explain_overdue(&s->job, why));
	put_line(out, line, columns);
}

/* --- JSON ----------------------------------------------------------------- */

/* Append the members "token", "host", "user", "pid", "started_ms" and "note" to
 * a JSON object. */
static void
put_token_fields_json(struct buf *out, const char *token)
{
	struct token_fields f;

	token_parse(token, strlen(token), true, &f);
	json_put_text_or_null(out, "token", token);
	json_put_text_or_null(out, "host", f.host);
	json_put_text_or_null(out, "user", f.user);
	json_put_number_or_null(out, "pid", f.pid);
	json_put_number_or_null(out, "started_ms", f.started_ms);
	json_put_text_or_null(out, "note", f.note);
}

static void
put_run_json_fields(struct buf *out, const struct job_run *run)
{
	json_put_number_or_null(out, "acquired_ms", run->acquired_ms);
	json_put_number_or_null(out, "wait_ms", run->wait_ms);
	json_put_number_or_null(out, "run_ms", run->run_ms);
	json_put_number_or_null(out, "exit_status", run->status);
	json_put_text_or_null(out, "outcome", run->outcome);
	json_put_number_or_null(out, "gap_ms", run->gap_ms);
	json_put_number_or_null(out, "until_ms", run->until_ms);
	json_put_text_or_null(out, "stopped_by", run->stopped_by);
	put_token_fields_json(out, run->token);
}

/* Appends the member "last_run" to a JSON object.  It is null if the server
 * remembers no run. */
static void
put_last_run_json(struct buf *out, const struct lock_status *s)
{
	if (s->run_count == 0) {
		json_put_text_or_null(out, "last_run", "");
		return;
	}
	json_open_object(out, "last_run");
	put_run_json_fields(out, &s->runs[0]);
	json_close_object(out);
}

static void
put_failure_json(struct buf *out, const struct job_failure *f)
{
	if (f->at_ms == 0) {
		json_put_text_or_null(out, "failure", "");
		return;
	}
	json_open_object(out, "failure");
	json_put_number_or_null(out, "at_ms", f->at_ms);
	json_put_number_or_null(out, "exit_status", f->status);
	json_put_text_or_null(out, "outcome", f->outcome);
	put_token_fields_json(out, f->token);
	json_close_object(out);
}

/* Appends the job's --every and --overdue-after, and its last success, to a
 * JSON object. */
static void
put_schedule_and_success_json(struct buf *out, const struct lock_status *s)
{
	const struct job *job = &s->job;
	bool known = job->every_ms > 0;
	char rival[TEXT_DURATION_MAX];

	json_put_number_or_null(out, "every_ms", known ? job->every_ms : -1);
	json_put_number_or_null(out, "overdue_after_ms",
	    known ? job->overdue_after_ms : -1);
	json_put_number_or_null(out, "no_success_ms",
	    get_time_since_success(s));
	json_put_text_or_null(out, "job_state",
	    job_state_word(job_get_state(&s->job, s->now_ms)));
	json_put_text_or_null(out, "schedule", job->schedule);
	json_put_number_or_null(out, "due_ms",
	    job->schedule[0] != '\0' ? job->due_ms : -1);
	json_put_number_or_null(out, "next_ms",
	    job_text_next_ms(&s->job, s->now_ms));
	json_put_number_or_null(out, "attempts", known ? job->attempts : -1);
	json_put_text_or_null(out, "zone", job->zone);
	json_put_number_or_null(out, "running_since_ms", job->running_since_ms);
	json_put_text_or_null(out, "other_schedule",
	    job_text_name_rival(job, rival));
	put_failure_json(out, &job->failure);
	if (!known || !job->succeeded) {
		json_put_text_or_null(out, "success", "");
		return;
	}
	json_open_object(out, "success");
	json_put_number_or_null(out, "ended_ms", job->success.ended_ms);
	json_put_number_or_null(out, "run_ms", job->success.run_ms);
	put_token_fields_json(out, job->success.token);
	json_close_object(out);
}

static void
put_holders_json(struct buf *out, const struct lock_status *s)
{
	struct lock_status_holder h;
	size_t i;

	json_open_list(out, "holders");
	for (i = 0; i < s->holder_count; i++) {
		h = s->holders[i];
		json_open_object(out, NULL);
		put_token_fields_json(out, h.token);
		json_put_number_or_null(out, "slot", h.slot);
		json_put_number_or_null(out, "left_ms", h.left_ms);
		json_close_object(out);
	}
	json_close_list(out);
}

static void
put_waiters_json(struct buf *out, const struct lock_status *s)
{
	struct lock_status_waiter w;
	size_t i;

	json_put_number_or_null(out, "waiting", s->waiting);
	json_open_list(out, "waiters");
	for (i = 0; i < s->waiter_count; i++) {
		w = s->waiters[i];
		json_open_object(out, NULL);
		json_put_text_or_null(out, "mode",
		    describe_waiter_kind(w.kind));
		put_token_fields_json(out, w.token);
		json_put_bool(out, "listens", w.listens);
		json_close_object(out);
	}
	json_close_list(out);
}

static void
put_once_success_json(struct buf *out, const struct lock_status *s)
{
	if (!s->done) {
		json_put_text_or_null(out, "done", "");
		return;
	}
	json_open_object(out, "done");
	json_put_number_or_null(out, "ended_ms", s->marker.ended_ms);
	json_put_number_or_null(out, "run_ms", s->marker.run_ms);
	json_put_number_or_null(out, "left_ms", s->once_marker_left_ms);
	put_token_fields_json(out, s->marker.token);
	json_close_object(out);
}

void
status_text_put_json(struct buf *out, const char *key,
    const struct lock_status *s)
{
	char mode[32];
	const char *word = s->mode == LOCK_STATUS_SLOTS ?
	    "slots" :
	    s->mode == LOCK_STATUS_FREE || s->mode == LOCK_STATUS_FOREIGN ?
	    "" :
	    describe_mode(s, mode, sizeof(mode));

	json_open_object(out, NULL);
	json_put_text_or_null(out, "key", key);
	json_put_text_or_null(out, "state", describe_state(s));
	json_put_text_or_null(out, "mode", word);
	json_put_number_or_null(out, "slots", s->slots > 0 ? s->slots : -1);
	json_put_text_or_null(out, "type",
	    s->mode == LOCK_STATUS_FOREIGN ? s->type : "");
	json_put_number_or_null(out, "left_ms",
	    s->mode == LOCK_STATUS_FREE ? -1 : s->left_ms);
	put_holders_json(out, s);
	put_waiters_json(out, s);
	put_once_success_json(out, s);
	json_put_number_or_null(out, "fence", s->fence);
	put_schedule_and_success_json(out, s);
	put_last_run_json(out, s);
	json_put_number_or_null(out, "held_back_ms",
	    s->held_back_ms > 0 ? s->held_back_ms : -1);
	json_close_document(out);
}

void
status_text_put_run_json(struct buf *out, const char *key,
    const struct job_run *run)
{
	json_open_object(out, NULL);
	json_put_text_or_null(out, "key", key);
	put_run_json_fields(out, run);
	json_close_document(out);
}

void
status_text_put_overdue_json(struct buf *out, const char *key,
    const struct lock_status *s)
{
	json_open_object(out, NULL);
	json_put_text_or_null(out, "key", key);
	put_schedule_and_success_json(out, s);
	json_close_document(out);
}
