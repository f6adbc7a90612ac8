/* SPDX-License-Identifier: MIT */
/*
 * status_text: formats the output of --status, as text or JSON.  Anybody may have written the
 * key and the tokens on the server, so control characters in them are escaped.
 */
#include "output/status_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/json.h"
#include "util/text.h"
#include "output/holder_text.h"
#include "output/job_text.h"
#include "output/status_parts.h"

/* A line has 79 columns, and its label, such as "  holder   ", takes 11 of them. */
#define TEXT_WIDTH (79 - 11)

/* Writes a duration such as "27.4 s", or "no expiry" if ms is negative.  out needs room for 32
 * bytes.  Returns out. */
const char *
status_format_duration(int64_t ms, char *out)
{
	/* Minutes are used from 2 min on, hours from 2 h on, and days from 2 d on. */
	static const struct {
		int64_t ms;
		const char *name;
	} units[] = { { 86400000, "d" }, { 3600000, "h" }, { 60000, "min" } };
	int64_t unit = 1000;
	const char *name = "s";
	size_t i;

	if (ms < 0)
		return strcpy(out, "no expiry");
	for (i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (ms >= 2 * units[i].ms) {
			unit = units[i].ms;
			name = units[i].name;
			break;
		}
	snprintf(out, 32, "%" PRId64 ".%d %s", ms / unit,
	    (int)(ms % unit * 10 / unit), name);
	return out;
}

/* Returns how the lock is held, such as "shared" or "4 slots"; only "N slots" is stored in out.
 * "foreign" means that another program has written the key, as its own lock or as other data. */
const char *
status_describe_mode(const struct lock_status *s, char *out, size_t cap)
{
	switch (s->mode) {
	case LOCK_STATUS_FREE:
		return "free";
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
describe_waiter_kind(const char *kind)
{
	return kind[0] == 'x' ? "exclusive" :
	    kind[0] == 's'    ? "shared" :
				"slot";
}

/* Returns the word for the state of the lock.  "foreign" means that another program has written the
 * key.  "cooling" means that the lock was released, but --min-hold keeps it taken. */
static const char *
describe_state(const struct lock_status *s)
{
	return s->mode == LOCK_STATUS_FREE  ? "free" :
	    s->mode == LOCK_STATUS_FOREIGN  ? "foreign" :
	    lock_status_is_only_min_hold(s) ? "cooling" :
					      "held";
}

/* Returns how many bytes of text to put on the next line.  A text that does not fit is broken after
 * the last comma that fits.  If there is no such comma, the line becomes too long: it ends after
 * the first comma, or at the end of the text. */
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

/* Writes `head`, such as "holder", and the text next to it.  If the line is longer
 * than 79 columns, the text continues on the next lines. */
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
		    status_format_duration(h.left_ms, left),
		    h.left_ms < 0 ? "" : " left");
	}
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
	    when[0] == '\0' ? "" : ", ",
	    status_format_duration(m->run_ms, took));
	put_wrapped_line(out, head, line);
	put_wrapped_line(out, "", who);
}

/* Writes the success that makes --once skip the job, and how long the server remembers it. */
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
		    "", status_format_duration(s->once_marker_left_ms, left));
}

static void
put_last_run_and_schedule(struct buf *out, const struct lock_status *s)
{
	char text[DESCRIPTION_MAX + 100], every[32], after[32];
	const struct job *job = &s->job;

	if (s->run_count > 0) {
		job_text_summarize_run(&s->runs[0], text, sizeof(text));
		put_wrapped_line(out, "last run", text);
	}
	if (job->every_ms == 0)
		return;
	if (job->succeeded)
		put_successful_run(out, "success", &job->success);
	buf_printf(out, "  %-8s %s, overdue after %s without success%s\n",
	    "every", status_format_duration(job->every_ms, every),
	    status_format_duration(job->overdue_after_ms, after),
	    job->succeeded ? "" : " (none so far)");
}

/* Appends the lines that --status prints for one lock to out. */
void
status_text_put_lock(struct buf *out, const char *key,
    const struct lock_status *s)
{
	char shown[4 * 1024 + 1], mode[32];

	text_escape(shown, sizeof(shown), key, strlen(key));
	if (s->mode == LOCK_STATUS_FREE)
		buf_printf(out, "%s: free\n", shown);
	else if (s->mode == LOCK_STATUS_FOREIGN)
		buf_printf(out, "%s: not an rlock lock (Redis type: %s)\n",
		    shown, s->type);
	else
		buf_printf(out, "%s: %s, %s%s\n", shown, describe_state(s),
		    status_describe_mode(s, mode, sizeof(mode)),
		    s->holder_count > 1 && s->mode == LOCK_STATUS_EXCLUSIVE ?
			", by nested runs" :
			"");
	put_holders(out, s);
	put_waiters(out, s);
	put_once_success(out, s);
	put_last_run_and_schedule(out, s);
	if (s->fence >= 0)
		buf_printf(out, "  fence    %" PRId64 "\n", s->fence);
}

void
status_put_token_fields_json(struct buf *out, const char *token)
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
put_holders_json(struct buf *out, const struct lock_status *s)
{
	struct lock_status_holder h;
	size_t i;

	json_open_list(out, "holders");
	for (i = 0; i < s->holder_count; i++) {
		h = s->holders[i];
		json_open_object(out, NULL);
		status_put_token_fields_json(out, h.token);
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
		status_put_token_fields_json(out, w.token);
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
	status_put_token_fields_json(out, s->marker.token);
	json_close_object(out);
}

/* Appends the status of one lock to out, as a JSON object on one line. */
void
status_text_put_json(struct buf *out, const char *key,
    const struct lock_status *s)
{
	char mode[32];
	const char *word = s->mode == LOCK_STATUS_SLOTS ?
	    "slots" :
	    s->mode == LOCK_STATUS_FREE || s->mode == LOCK_STATUS_FOREIGN ?
	    "" :
	    status_describe_mode(s, mode, sizeof(mode));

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
	job_text_put_schedule_and_success_json(out, s);
	job_text_put_last_run_json(out, s);
	json_close_document(out);
}
