/* SPDX-License-Identifier: MIT */
/*
 * rules_yield: the rule 'yield', in every mode.
 *
 * - A run yields only if the job has last failed on its host, and another host has started the job.
 * - It offers that only if it has a long wait, no --force and no other lock, and has met neither a
 *   holder nor an outage.  The server accepts only for a free lock that is not held back.
 * - The answer changes nothing but the record of the hosts.
 * - The run asks again at most a twentieth of the period, or 10 seconds, after its start.
 * - If the server has restarted in the meantime, that request has a suspicion.
 *
 * jobs.c checks that the yield lets another host go first.
 */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "protocol/script.h"
#include "floors.h"
#include "job_keys.h"
#include "process.h"
#include "rules.h"

constexpr int64_t YIELD_MAX_US = 10 * SECOND;

/* For a clock that drifts, a process that wakes up late, and the way of an answer. */
constexpr int64_t YIELD_SLACK_US = 50 * MS;

/* For each lock, a bit for each host that has asked for it with --every. */
static uint64_t hosts[26];

static struct store before;

void
rules_yield_begin(void)
{
	memset(hosts, 0, sizeof(hosts));
}

void
rules_yield_note_start(struct run *r, const struct config *cfg)
{
	int64_t us = MIN(cfg->every_ms * MS / 20, YIELD_MAX_US);
	bool has_other_lock = cfg->key_count > 1 || r->process->outer_tokens[0] != '\0';
	bool is_hasty = cfg->wait_ms != CONFIG_FOREVER && cfg->wait_ms * MS < 2 * us;

	r->yield = (struct yield) { 0 };
	if (us > 0 && !cfg->force && !has_other_lock && !is_hasty)
		r->yield.until = world_now + us;
}

static bool
offers_yield(const struct words *call)
{
	return rules_named_argument(call, "yields") != NULL;
}

void
rules_yield_before_script(struct server *s, const struct words *call)
{
	if (!offers_yield(call))
		return;
	before.now_ms = server_data(s)->now_ms;
	store_copy(&before, server_data(s));
}

/* Returns why the run must not offer to yield, or NULL. */
static const char *
check_offer(const struct run *r, const struct words *call)
{
	if (r->yield.until == 0)
		return "has --force, another lock or a short wait";
	if (rules_named_argument(call, "suspicion") != NULL)
		return "has a suspicion";
	if (rules_named_argument(call, "hold_back") != NULL)
		return "has to begin a hold-back";
	return rules_named_argument(call, "waits") != NULL ? "has seen a holder" : NULL;
}

static const struct object *
find_changed_key(struct store *one, struct store *other)
{
	for (int i = 0; i < one->count; i++) {
		const struct object *o = one->objects[i];

		if (o->expires_at > one->now_ms && strncmp(o->key.data, "rlock:hosts:", 12) != 0 &&
		    !job_keys_are_equal(o, store_find(other, o->key.data, o->key.len)))
			return o;
	}
	return NULL;
}

/* Returns why the server must not have accepted the offer, or NULL. */
static const char *
check_answer(const struct run *r, struct server *s, const struct text *lock)
{
	const struct run *failed = job_keys_find_run(&before, lock, "failed_token");
	const struct run *done = job_keys_find_run(&before, lock, "marker");
	int host = r->host;

	if (failed == NULL || failed->host != host)
		return "the job has not last failed on its host";
	if (done != NULL && done->host == host && done->task_began_at > failed->task_began_at &&
	    failed->task_began_at != 0)
		return "its host has succeeded since";
	if ((hosts[lock->data[5] - 'A'] & ~(UINT64_C(1) << host)) == 0)
		return "no other host has started the job";
	if (store_find(&before, lock->data, lock->len) != NULL)
		return "the lock is taken";
	if (job_keys_is_held_back(&before, lock))
		return "the lock is held back";
	if (find_changed_key(&before, server_data(s)) != NULL ||
	    find_changed_key(server_data(s), &before) != NULL)
		return "that changes more than the record of the hosts";
	return NULL;
}

/* Is this still the run's connection, and has nothing happened to it since the answer? */
static bool
is_idle_since_yield(const struct run *r, const struct connection *c)
{
	return c != NULL && c == r->yield.connection && c->sent_at <= r->yield.at && !c->ended &&
	    c->error == 0 && !c->awaits_answer;
}

static void
on_end_of_yield(const struct event *e)
{
	const struct run *r = e->object;
	const struct process *p = r->process;

	if (!p->alive || p->run != r || p->paused_until != 0 || p->steady_at > r->started_at ||
	    p->resumed_at > r->started_at || r->yield.connection == NULL)
		return;

	for (int i = 0; i < CONNECTIONS_MAX; i++)
		if (is_idle_since_yield(r, p->connections[i]))
			break_rule(r->lock, "yield", "rlock %d still yields %.3f s after its start",
			    p->id, (double)(world_now - r->started_at) / 1e6);
}

static void
note_yield(const struct connection *c, const struct text *lock)
{
	struct run *r = c->run;
	const char *why = check_answer(r, c->server, lock);

	if (why != NULL)
		break_rule(r->lock, "yield", "rlock %d is told to yield, and %s", id_of(r), why);
	if (c->process == NULL)
		return;

	floors_count(FLOOR_YIELDS);
	r->yield.at = world_now;
	r->yield.connection = c;
	r->yield.server = c->server;
	r->yield.server_id = c->server->redis.info.run_id;
	event_at(MAX(MAX(r->yield.until, world_now), c->held_until) + YIELD_SLACK_US,
	    on_end_of_yield, r, 0);
}

/* Another host may have taken the lock during the yield, and the server may have forgotten that. */
static void
check_request_after_yield(struct run *r, const struct server *s, const struct words *call)
{
	bool has_restarted = s == r->yield.server && s->redis.info.run_id != r->yield.server_id;

	if (has_restarted && rules_named_argument(call, "suspicion") == NULL)
		break_rule(r->lock, "yield",
		    "rlock %d has no suspicion, and the server has restarted during its yield",
		    id_of(r));
	if (has_restarted)
		floors_count(FLOOR_YIELDS_IN_OUTAGE);
	r->yield.connection = NULL;
	r->yield.server = NULL;
}

void
rules_yield_after_script(const struct connection *c, const struct words *call, const char *reply)
{
	struct run *r = c->run;
	const struct text *lock = &call->at[3];

	if (rules_named_argument(call, "every") == NULL ||
	    strncmp(rules_script_name(&call->at[1]), "acquire", 7) != 0)
		return;

	const char *why = offers_yield(call) ? check_offer(r, call) : NULL;

	if (why != NULL)
		break_rule(r->lock, "yield", "rlock %d offers to yield, and %s", id_of(r), why);

	hosts[lock->data[5] - 'A'] |= UINT64_C(1) << r->host;
	if (c->process != NULL)
		check_request_after_yield(r, c->server, call);
	if (rules_verdict(reply) == VERDICT_YIELD)
		note_yield(c, lock);
}
