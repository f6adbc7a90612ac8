/* SPDX-License-Identifier: MIT */
#include "run/job_start.h"

#include "util/system.h"
#include "options/wait_limit.h"
#include "output/messages_outcome.h"

void
job_start_note_skip(const struct job_start *j, const struct skip *skip)
{
	const struct config *cfg = j->client->cfg;
	struct outcome *o = j->outcome;
	bool is_by_hand = cfg->run_now != RUN_NOW_OFF;

	if (skip->kind == SKIP_OTHER_JOB)
		o->kind = OUTCOME_ERROR;
	else
		o->kind = skip->kind == SKIP_DONE && !is_by_hand ? OUTCOME_SKIPPED : OUTCOME_CLOSED;
	o->failed_key = j->key;
	o->warns = skip->warns || is_by_hand;
	message_format_skip(&o->fault, cfg, skip);
}

/* --- while another lock is busy ------------------------------------------- */

/* The job is due, but the run is not in the queue of the job's lock, so --status would report the
 * job as missed.  To show that a run is waiting, listen on the job's channel until the wait
 * ends.  If the Redis user may not subscribe, the period does show as missed during the wait. */
static void
show_that_job_waits(struct job_start *j)
{
	struct client *c = j->client;
	const struct question question = { LOCK_LOOK, &c->lock, .acquire = &j->if_done,
		.has_no_retry = true };

	backend_ask(c->backend, &question, c->cfg->command_timeout_ms, false);
}

static void
job_start_on_answer(void *arg, const struct answer *answer)
{
	struct job_start *j = arg;
	bool is_due = answer->verdict == VERDICT_HELD && j->client->cfg->every_ms > 0;

	if (!j->is_asking || answer->op == LOCK_LOOK)
		return;

	if (is_due && j->is_waiting)
		show_that_job_waits(j);
	else
		j->fn(j->arg, answer->verdict == VERDICT_DONE ? &answer->skip : NULL);
}

static void
job_start_on_no_answer(void *arg, enum failure, const struct fault *)
{
	struct job_start *j = arg;

	if (j->is_asking)
		j->fn(j->arg, NULL);
}

/* A message on the job's channel means that the job was paused, so ask about the job again. */
static void
job_start_on_message(void *arg, const char *, size_t)
{
	struct job_start *j = arg;

	if (j->is_asking && j->is_waiting)
		(void)job_start_ask_if_done(j, true);
}

/* To ask, this sends a request for the job's lock with only_asks set, which acquires nothing. */
bool
job_start_ask_if_done(struct job_start *j, bool is_waiting)
{
	static const struct backend_handlers handlers = { .answer = job_start_on_answer,
		.message = job_start_on_message,
		.failed = job_start_on_no_answer };
	struct client *c = j->client;
	const struct question question = { LOCK_ACQUIRE_NOW, &c->lock, .acquire = &j->if_done,
		.has_no_retry = true, .has_time = true };
	bool can_skip = c->lock.spec.job.every_ms > 0 || c->lock.spec.once;

	if (!can_skip)
		return false;

	j->is_asking = true;
	j->is_waiting = is_waiting;
	j->if_done.only_asks = true;
	j->if_done.asking_ms = system_now() - c->first_asked_at;

	backend_set_handlers(c->backend, &handlers, j);
	backend_ask(c->backend, &question, c->cfg->command_timeout_ms, false);
	return true;
}

void
job_start_stop_asking(struct job_start *j)
{
	if (j->is_asking)
		backend_disconnect(j->client->backend);
	j->is_asking = false;
}

/* --- once all locks are held ---------------------------------------------- */

void
job_start_request(struct job_start *j, struct lease *lease)
{
	j->is_starting = true;
	j->starting_at = system_now();
	lease_start_job(lease);
}

void
job_start_forget_request(struct job_start *j)
{
	j->is_starting = false;
}

/* The run tries to start the job for as long as it would try to get the job's lock. */
static bool
may_retry(const struct job_start *j, const struct fault *fault, bool has_found_busy)
{
	const struct client *c = j->client;
	const struct config *cfg = c->cfg;
	int64_t wait_ms = wait_limit_ms(cfg, cfg->wait_ms), now = system_now();

	if (!wait_limit_is_worth_retry(cfg, fault))
		return false;
	return now - j->starting_at < cfg->connect_timeout_ms ||
	    now < wait_limit_ends_at(cfg, wait_ms, c->first_asked_at, has_found_busy, false);
}

bool
job_start_handle_result(struct job_start *j, const struct lease *lease, enum lease_event event,
    bool has_found_busy)
{
	if (event == LEASE_STARTED) {
		j->is_starting = false;
		return true;
	}
	if (event == LEASE_SKIPPED) {
		job_start_note_skip(j, &lease_get_facts(lease)->skip);
		return false;
	}

	const struct fault *fault = lease_not_renewed_reason(lease);
	if (may_retry(j, fault, has_found_busy))
		return true;

	j->outcome->kind = OUTCOME_ERROR;
	j->outcome->fault = *fault;
	j->outcome->failed_key = j->key;
	return false;
}
