/* SPDX-License-Identifier: MIT */
#include "verbs.h"

#include <stdio.h>
#include <string.h>

#include "family.h"
#include "faults.h"
#include "process.h"
#include "protocol/script.h"
#include "rules.h"

#define STATUS_BUSY 75
#define LOOKUP (10 * MS) /* --stop has read the holders by then */

/* By process: has the target or one of its descendants been alive during this run? */
static bool has_met_run[PROCESSES_MAX];

static struct {
	int64_t releases, spared, stops, breaks;
} counts;

static const struct run *find_step(const struct holders *h, const struct run *r);

void
verbs_add_run(struct run *r)
{
	const struct run *step = find_step(holders_on(0), r->target);
	const struct process *p, *other;

	r->is_step_known =
	    server_count == 1 || (step != NULL && holders_count_servers(step) == server_count);
	has_met_run[id_of(r)] = false;
	for (p = processes; p < processes + processes_used; p++) {
		if (!p->alive || p->run->verb != VERB_RELEASE)
			continue;
		for (other = processes; other < processes + processes_used; other++)
			has_met_run[p->id] |=
			    other->alive && family_includes(p->run->target, other->run);
	}
}

/* --- whom a verb may hit --------------------------------------------------- */

/* The innermost step that includes r and holds the lock, or NULL. */
static const struct run *
find_step(const struct holders *h, const struct run *r)
{
	while (r != NULL && !(r->is_step && holders_find(h, r) != NULL))
		r = r->outer;
	return r;
}

static bool
may_break(const struct change *c, const struct run *holder)
{
	const struct run *target = c->caller->target, *step = find_step(c->before, target);

	/* With several servers, --break asks only the first one that has the ID. */
	if (step != NULL && c->caller->is_step_known)
		return family_includes(step, holder);
	return target == NULL || c->before->kind == 'x' || family_includes(target, holder);
}

bool
verbs_may_take_lock(const struct change *c, const struct run *holder)
{
	if (c->caller->verb == VERB_BREAK)
		return may_break(c, holder);
	return (c->caller->verb == VERB_RELEASE || c->caller->verb == VERB_RENEW) &&
	    holder == c->caller->target && holder->verb == VERB_ACQUIRE;
}

/* Has r joined the target, so that a verb with --id must reach it, too?  Without --id, it must
 * reach all runs. */
static bool
is_in_job(const struct run *target, const struct run *r)
{
	while (r != target && r->has_joined)
		r = r->outer;
	return r == target || target == NULL;
}

struct run *
verbs_find_stopped(const struct change *c)
{
	struct run *r;
	int token;

	if (c->caller == NULL || c->caller->verb != VERB_STOP ||
	    strcmp(c->call->at[1].data, script_stop) != 0)
		return NULL;

	r = run_of_token(rules_named_argument(c->call, "holder"), &token);
	return token == r->tokens ? r : NULL;
}

static void
check_break(const struct change *c)
{
	const struct run *target = c->caller->target;
	const struct holding *h;

	/* Without the links, nobody knows which runs are below the target. */
	for (h = c->now->at; h < c->now->at + c->now->count; h++)
		if (holders_find(c->before, h->run) != NULL && is_in_job(target, h->run) &&
		    (target == NULL || target == h->run || !faults_have_deleted_links()))
			break_rule(0, "break", "rlock %d leaves the lock to run%d",
			    id_of(c->caller), h->run->number);
}

void
verbs_note_script(const struct change *c)
{
	const struct run *target = c->caller->target, *stopped = verbs_find_stopped(c);

	if (faults_any())
		return;

	if (c->caller->verb == VERB_BREAK && strcmp(c->call->at[1].data, script_break) == 0 &&
	    c->verdict == VERDICT_OK)
		check_break(c);
	if (stopped != NULL && target != NULL && target->lock_kind != 'x' &&
	    !family_includes(target, stopped))
		break_rule(0, "stop", "rlock %d names run%d, and stops run%d", id_of(c->caller),
		    target->number, stopped->number);
}

/* --- exits ----------------------------------------------------------------- */

/* Has p's command held the lock ever since r began? */
static bool
has_run_throughout(const struct process *p, const struct run *r)
{
	return p->task.running && p->task.began_at < r->started_at && !p->run->lost_by_fault;
}

static bool
has_step_throughout(const struct run *r)
{
	const struct process *p;

	for (p = processes; p < processes + processes_used; p++)
		if (has_run_throughout(p, r) && p->run->is_step && p->run->outer == r->target)
			return true;
	return false;
}

static void
check_release(const struct run *r, int status)
{
	bool may_spare = r->has_token ? r->target->verb == VERB_RUN : has_met_run[id_of(r)];

	if (status == STATUS_BUSY && !may_spare)
		break_rule(0, "release", "rlock %d spares a holder that has no command", id_of(r));
	if (status == 0 && !r->has_token && has_step_throughout(r))
		break_rule(0, "release", "rlock %d releases the token of a step", id_of(r));
	if (status != STATUS_BUSY && holders_is_majority(holders_count_servers(r->target)))
		break_rule(0, "release", "rlock %d exits with %d, and has not released the lock",
		    id_of(r), status);
}

static void
check_stop(const struct run *r)
{
	const struct process *p;
	const struct run *other;
	int i;

	for (p = processes; p < processes + processes_used; p++)
		if (has_run_throughout(p, r) && is_in_job(r->target, p->run))
			break_rule(0, "stop",
			    "rlock %d exits with 0, and the command of rlock %d is running",
			    id_of(r), p->id);

	for (i = 0; (other = run_at(i)) != NULL; i++)
		if (other->command_began_at != 0 && other->command_began_at < r->started_at &&
		    other->command_ended_at > r->started_at + LOOKUP && !other->lost_by_fault &&
		    other->stopped_on == 0 && is_in_job(r->target, other))
			break_rule(0, "stop", "rlock %d has not asked run%d to stop", id_of(r), i);
}

void
verbs_check_exit(const struct run *r, int status)
{
	counts.releases += r->verb == VERB_RELEASE;
	counts.spared += r->verb == VERB_RELEASE && status == STATUS_BUSY;
	counts.stops += r->verb == VERB_STOP;
	counts.breaks += r->verb == VERB_BREAK;
	if (faults_any())
		return;

	if (r->verb == VERB_RELEASE)
		check_release(r, status);
	else if (r->verb == VERB_STOP && status == 0)
		check_stop(r);
}

void
verbs_print(void)
{
	printf(
	    "%lld times --release (%lld exited with 75), %lld times --stop, %lld times --break\n",
	    (long long)counts.releases, (long long)counts.spared, (long long)counts.stops,
	    (long long)counts.breaks);
}
