/* SPDX-License-Identifier: MIT */
#include "output/status_json.h"

#include <string.h>

#include "util/json.h"
#include "util/text.h"
#include "protocol/job_why.h"
#include "output/job_text.h"
#include "output/status_text.h"

/* Append the members "token", "host", "user", "pid", "started_ms" and "note" to
 * a JSON object. */
static void
put_token_fields(struct buf *out, const char *token, enum presence presence)
{
	struct token_fields f;

	token_parse(token, strlen(token), true, &f);
	json_put_text_or_null(out, "token", token);
	json_put_text_or_null(out, "host", f.host);
	json_put_text_or_null(out, "user", f.user);
	json_put_number_or_null(out, "pid", status_text_has_pid(presence) ? f.pid : -1);
	json_put_number_or_null(out, "started_ms", f.started_ms);
	json_put_text_or_null(out, "note", f.note);
}

static void
put_run_fields(struct buf *out, const struct job_run *run)
{
	json_put_number_or_null(out, "acquired_ms", run->acquired_ms);
	json_put_number_or_null(out, "wait_ms", run->wait_ms);
	json_put_number_or_null(out, "run_ms", run->run_ms);
	json_put_number_or_null(out, "exit_status", run->status);
	json_put_text_or_null(out, "outcome", run->outcome);
	json_put_number_or_null(out, "gap_ms", run->gap_ms);
	json_put_number_or_null(out, "until_ms", run->until_ms);
	json_put_text_or_null(out, "stopped_by", run->stopped_by);
	put_token_fields(out, run->token, PRESENCE_PLAIN);
}

/* Appends the member "last_run" to a JSON object.  It is null if the server
 * remembers no run. */
static void
put_last_run(struct buf *out, const struct lock_status *s)
{
	if (s->run_count == 0) {
		json_put_text_or_null(out, "last_run", "");
		return;
	}

	json_open_object(out, "last_run");
	put_run_fields(out, &s->runs[0]);
	json_close_object(out);
}

static void
put_failure(struct buf *out, const struct job_failure *f)
{
	if (f->at_ms == 0) {
		json_put_text_or_null(out, "failure", "");
		return;
	}

	json_open_object(out, "failure");
	json_put_number_or_null(out, "at_ms", f->at_ms);
	json_put_number_or_null(out, "exit_status", f->status);
	json_put_text_or_null(out, "outcome", f->outcome);
	put_token_fields(out, f->token, PRESENCE_PLAIN);
	json_close_object(out);
}

/* Appends the job's --every and --overdue-after, and its last success, to a
 * JSON object. */
static void
put_schedule_and_success(struct buf *out, const struct lock_status *s)
{
	const struct job *job = &s->job;
	bool known = job->every_ms > 0;
	char rival[TEXT_DURATION_MAX];

	json_put_number_or_null(out, "every_ms", known ? job->every_ms : -1);
	json_put_number_or_null(out, "overdue_after_ms", known ? job->overdue_after_ms : -1);
	json_put_number_or_null(out, "no_success_ms", status_text_ms_since_success(s));
	json_put_text_or_null(out, "job_state", job_state_word(job_get_state(&s->job, s->now_ms)));

	json_put_text_or_null(out, "schedule", job->schedule);
	json_put_number_or_null(out, "due_ms", job->schedule[0] != '\0' ? job->due_ms : -1);
	json_put_number_or_null(out, "next_ms", job_text_next_ms(&s->job, s->now_ms));
	json_put_number_or_null(out, "attempts", known ? job->attempts : -1);
	json_put_text_or_null(out, "zone", job->zone);
	json_put_number_or_null(out, "running_since_ms", job->running_since_ms);
	json_put_text_or_null(out, "other_schedule", job_text_name_rival(job, rival));

	put_failure(out, &job->failure);
	if (!known || !job->succeeded) {
		json_put_text_or_null(out, "success", "");
		return;
	}

	json_open_object(out, "success");
	json_put_number_or_null(out, "ended_ms", job->success.ended_ms);
	json_put_number_or_null(out, "run_ms", job->success.run_ms);
	put_token_fields(out, job->success.token, PRESENCE_PLAIN);
	json_close_object(out);
}

static void
put_holders(struct buf *out, const struct lock_status *s)
{
	char id[TOKEN_ID_LEN + 1];

	json_open_list(out, "holders");
	for (size_t i = 0; i < s->holder_count; i++) {
		const struct lock_status_holder *h = &s->holders[i];

		json_open_object(out, NULL);
		put_token_fields(out, h->token, h->presence);
		json_put_number_or_null(out, "slot", h->slot);
		json_put_number_or_null(out, "left_ms", h->left_ms);
		json_put_text_or_null(out, "id", status_text_get_id(s, h->token, id));
		json_close_object(out);
	}
	json_close_list(out);
}

static void
put_waiters(struct buf *out, const struct lock_status *s)
{
	json_put_number_or_null(out, "waiting", s->waiting);
	json_open_list(out, "waiters");
	for (size_t i = 0; i < s->waiter_count; i++) {
		const struct lock_status_waiter *w = &s->waiters[i];

		json_open_object(out, NULL);
		json_put_text_or_null(out, "mode", status_text_waiter_word(w->kind));
		put_token_fields(out, w->token, w->presence);
		json_put_bool(out, "listens", w->listens);
		json_close_object(out);
	}
	json_close_list(out);
}

static void
put_once_success(struct buf *out, const struct lock_status *s)
{
	if (!s->done) {
		json_put_text_or_null(out, "done", "");
		return;
	}

	json_open_object(out, "done");
	json_put_number_or_null(out, "ended_ms", s->marker.ended_ms);
	json_put_number_or_null(out, "run_ms", s->marker.run_ms);
	json_put_number_or_null(out, "left_ms", s->once_marker_left_ms);
	put_token_fields(out, s->marker.token, PRESENCE_PLAIN);
	json_close_object(out);
}

static void
put_pauses(struct buf *out, const struct lock_status *s)
{
	json_open_list(out, "pauses");
	for (size_t i = 0; i < s->pause_count; i++) {
		json_open_object(out, NULL);
		json_put_number_or_null(out, "since_ms", s->pauses[i].since_ms);
		json_put_number_or_null(out, "until_ms", s->pauses[i].until_ms);
		put_token_fields(out, s->pauses[i].token, PRESENCE_PLAIN);
		json_close_object(out);
	}
	json_close_list(out);
}

static void
put_hosts(struct buf *out, const struct lock_status *s)
{
	const struct job *job = &s->job;
	char name[TOKEN_FIELD_MAX];

	json_open_list(out, "hosts");
	for (const struct job_host *host = s->hosts; host < s->hosts + s->host_count; host++) {
		json_open_object(out, NULL);
		json_put_text_or_null(out, "host", token_decode_host(host->name, true, name));
		json_put_number_or_null(out, "started_ms", host->started_ms);
		json_put_text_or_null(out, "line", host->line);
		json_put_bool(out, "current", host->is_current);
		json_close_object(out);
	}
	json_close_list(out);

	json_put_bool(out, "hosts_differ", job->hosts_differ);
	json_put_number_or_null(out, "forgotten_ms",
	    job->forgotten_ms > 0 ? job->forgotten_ms : -1);
}

void
status_json_put_lock(struct buf *out, const char *key, const struct lock_status *s)
{
	char mode[32];
	const char *word;

	if (s->mode == LOCK_STATUS_SLOTS)
		word = "slots";
	else if (s->mode == LOCK_STATUS_FREE || s->mode == LOCK_STATUS_FOREIGN)
		word = "";
	else
		word = status_text_describe_mode(s, mode, sizeof(mode));

	json_open_object(out, NULL);
	json_put_text_or_null(out, "key", key);
	json_put_text_or_null(out, "state", status_text_state_word(s));
	json_put_text_or_null(out, "mode", word);
	json_put_number_or_null(out, "slots", s->slots > 0 ? s->slots : -1);
	json_put_text_or_null(out, "type", s->mode == LOCK_STATUS_FOREIGN ? s->type : "");
	json_put_number_or_null(out, "left_ms", s->mode == LOCK_STATUS_FREE ? -1 : s->left_ms);

	put_holders(out, s);
	put_waiters(out, s);
	put_once_success(out, s);
	json_put_number_or_null(out, "fence", s->fence);

	put_schedule_and_success(out, s);
	put_last_run(out, s);
	json_put_number_or_null(out, "held_back_ms", s->held_back_ms > 0 ? s->held_back_ms : -1);
	json_put_text_or_null(out, "why", job_why_word(job_why_find(s).reason));
	put_pauses(out, s);
	put_hosts(out, s);
	json_close_document(out);
}

void
status_json_put_run(struct buf *out, const char *key, const struct job_run *run)
{
	json_open_object(out, NULL);
	json_put_text_or_null(out, "key", key);
	put_run_fields(out, run);
	json_close_document(out);
}

void
status_json_put_overdue(struct buf *out, const char *key, const struct lock_status *s)
{
	json_open_object(out, NULL);
	json_put_text_or_null(out, "key", key);
	put_schedule_and_success(out, s);
	json_put_text_or_null(out, "why", job_why_word(job_why_find(s).reason));
	put_pauses(out, s);
	json_close_document(out);
}
