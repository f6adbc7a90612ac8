/* SPDX-License-Identifier: MIT */
#include "turns.h"

#include <stdio.h>

#include "family.h"
#include "faults.h"
#include "pollers.h"
#include "process.h"
#include "promises.h"
#include "protocol/script.h"
#include "rules.h"
#include "verbs.h"

#define STATUS_USAGE 64
#define STATUS_BUSY 75
#define STATUS_LOST 76
#define AT_ONCE (10 * MS) /* some round trips */

/* By process, for its current run.  A set of servers has a bit for each. */
static struct turn {
	const struct config *cfg;
	bool has_started;
	unsigned asked;				/* the servers that have seen its request, ... */
	unsigned joined;			/* ... and those on which it then named a holder */
	const struct run *parents[SERVERS_MAX]; /* when each last told it to wait, or NULL */
	const struct run *elders[SERVERS_MAX];
	int token;			 /* the one with which it has got these answers */
	int refusals;			 /* how often it was told to wait */
	int64_t waits_since, free_since; /* 0: it does not wait, or its turn is not free */
	unsigned named_in_vote;		 /* the servers that have named a parent for that token */
	const struct run *confirmed;	 /* the last one that a majority has named in one vote */
	bool has_missed_message;	 /* a script ran between its UNSUBSCRIBE and its request */
	bool has_met_expiry;		 /* of a holder, which no server announces */
	int lost_grant[SERVERS_MAX];	 /* its token that each has granted and lost again, or 0 */
	/* the servers on which it was canceled */
	unsigned stopped, lost;
	const struct run *lost_parent[SERVERS_MAX];
	/* what may explain its exit status */
	bool was_blocked, may_be_canceled, may_be_stuck;
} turns[PROCESSES_MAX];

static struct {
	int64_t waited, canceled, orphans;
} counts;

static struct turn *
turn_of(const struct run *r)
{
	return &turns[id_of(r)];
}

static bool
is_all(unsigned set)
{
	return set == (1u << server_count) - 1;
}

static bool
is_majority(unsigned set)
{
	return holders_is_majority(__builtin_popcount(set));
}

/* Is this a run with an outer run that has not got the lock yet? */
static bool
is_pending(const struct process *p)
{
	return p->alive && p->run->outer != NULL && !turns[p->id].has_started;
}

/* --- shared runs ----------------------------------------------------------- */

/* With -j, a nested run has a slot of its own, and inherits nothing from its outer run. */
static const struct run *
next_in_slot(const struct run *r)
{
	return r->kind == 'j' ? NULL : r->outer;
}

/* Whether a run is shared depends on its ancestors that hold the lock when it asks.  A failover can
 * bring one back until then.  Below a reader, only a step is shared without -s. */
static bool
may_be_shared(const struct run *r)
{
	const struct run *a;

	for (a = next_in_slot(r); a != NULL; a = next_in_slot(a))
		if (a->may_be_shared && (r->is_step || a->lock_kind != 's') &&
		    holders_count_servers(a) > 0)
			return true;
	return r->kind == 's';
}

static bool
is_shared(const struct run *r, const struct holders *h)
{
	const struct run *a;

	for (a = holders_find_parent(h, r); a != NULL; a = next_in_slot(a))
		if (holders_find(h, a) != NULL && (r->kind == 's' || a->is_shared))
			return true;
	return false;
}

/* --- turn ------------------------------------------------------------------ */

static bool
can_join(const struct run *r, const struct holders *h)
{
	if (r->kind == 'j' || holders_find_parent(h, r) == NULL)
		return false;
	return h->kind != 's' || r->is_step || r->kind == 's';
}

static bool
blocks(const struct run *other, const struct run *r, const struct holders *h)
{
	if (!can_join(r, h))
		return other != r;
	if (h->kind == 's' || family_includes(other, r))
		return false;
	if (h->kind == 'j' && family_slot_taker(other) != family_slot_taker(r))
		return false;
	return !other->is_shared || !is_shared(r, h);
}

static bool
is_blocked_on(const struct run *r, const struct holders *h)
{
	int i;

	for (i = 0; i < h->count; i++)
		if (blocks(h->at[i].run, r, h))
			return true;
	return false;
}

/* A minority of the votes, or what an ended run has left behind, must not keep anybody for long. */
static bool
is_in_use(const struct run *r)
{
	if (r->process->run == r && r->process->alive)
		return turn_of(r)->has_started;
	return r->verb == VERB_ACQUIRE && r->succeeded;
}

static bool
has_free_turn(const struct run *r)
{
	const struct holders *h;
	int server, i;

	for (server = 0; server < server_count; server++) {
		h = holders_on(server);
		/* An orphan is in the queue, where it may have to wait for another's next poll. */
		if (!can_join(r, h) && pollers_suspend_rule("prompt"))
			return false;
		for (i = 0; i < h->count; i++)
			if (is_in_use(h->at[i].run) && blocks(h->at[i].run, r, h))
				return false;
	}
	return is_all(turn_of(r)->joined);
}

static bool
polls(const struct run *r)
{
	return server_count > 1 || pollers_include(r->process);
}

static void
check_prompt(const struct run *r)
{
	struct turn *t = turn_of(r);
	int64_t limit_us = polls(r) ? 2 * t->cfg->retry_max_ms * MS + AT_ONCE : AT_ONCE;

	if (t->has_met_expiry)
		limit_us += OTHERS_LOOK;
	if (!has_free_turn(r))
		t->free_since = 0;
	else if (t->free_since == 0)
		t->free_since = world_now;
	else if (world_now > t->free_since + limit_us && !faults_any() && !t->may_be_canceled)
		break_rule(0, "turn", "the turn of rlock %d has been free for %.3f s", id_of(r),
		    (double)(world_now - t->free_since) / 1e6);
}

static bool
has_stopped_ancestor(const struct run *r)
{
	for (r = r->outer; r != NULL; r = r->outer)
		if (r->stopped_on != 0)
			return true;
	return false;
}

/* It asks for an exclusive lock below a reader, or its outer runs have all slots. */
static bool
is_stuck(const struct run *r, const struct holders *h)
{
	unsigned slots = 0;
	int i;

	for (i = 0; i < h->count && h->kind == 'j'; i++)
		if (family_descends_from(r, h->at[i].run))
			slots |= 1u << h->at[i].slot;
	if (h->kind == 'j')
		return r->kind == 'j' && __builtin_popcount(slots) == SLOTS;
	return h->kind == 's' && r->kind == 'x' && !r->is_step && holders_find_parent(h, r) != NULL;
}

/* The nearest holder above the parent that is not in r's RLOCK_TOKENS, or NULL. */
static const struct run *
find_elder(const struct run *r, const struct run *parent, const struct holders *h)
{
	const struct run *a = next_in_slot(parent);

	while (a != NULL && (holders_find(h, a) == NULL || family_inherits_token(r, a)))
		a = next_in_slot(a);
	return a;
}

/* The run that a majority of the servers has named, or else the former one. */
static const struct run *
choose_named(const struct run *const *named, const struct run *former)
{
	int i, j, count;

	for (i = 0; i < server_count; i++) {
		for (j = count = 0; j < server_count; j++)
			count += named[j] == named[i];
		if (named[i] != NULL && holders_is_majority(count))
			return named[i];
	}
	return former;
}

static void
learn_ancestors(struct run *r)
{
	struct turn *t = turn_of(r);

	r->parent = choose_named(t->parents, r->parent);
	r->elder = choose_named(t->elders, server_count == 1 ? NULL : r->elder);
	if (t->token != r->tokens)
		t->named_in_vote = 0;
	t->token = r->tokens;
}

/* The servers that have named the same parent as this one, in the current vote. */
static unsigned
find_agreeing(const struct turn *t, int server)
{
	unsigned set = 0;
	int i;

	for (i = 0; i < server_count; i++)
		if (t->parents[i] == t->parents[server])
			set |= 1u << i;
	return set & t->named_in_vote;
}

static void
note_request(struct run *r, const struct change *c)
{
	struct turn *t = turn_of(r);
	unsigned bit = 1u << c->server;

	/* On several servers, each vote has a new token. */
	if (t->token != r->tokens)
		learn_ancestors(r);
	if ((t->asked & bit) == 0 && can_join(r, c->before))
		t->joined |= bit;
	if ((t->asked & bit) == 0 && r->is_step && (r->outer->stopped_on & bit) != 0)
		t->stopped |= bit;
	t->asked |= bit;
	t->may_be_stuck |= is_stuck(r, c->now);
	if (c->verdict != VERDICT_HELD || (t->joined & bit) == 0)
		return;
	t->parents[c->server] = holders_find_parent(c->now, r);
	if (t->parents[c->server] == NULL)
		return;

	/* Only a run of the stopped holder's own command counts as its cleanup. */
	t->may_be_canceled |= t->parents[c->server] != r->outer && has_stopped_ancestor(r);
	t->refusals++;
	if (!c->is_answer_held_up)
		t->named_in_vote |= bit;
	if (is_majority(find_agreeing(t, c->server)))
		t->confirmed = t->parents[c->server];
	t->elders[c->server] = find_elder(r, t->parents[c->server], c->now);
	if (server_count == 1)
		learn_ancestors(r);
	if (t->waits_since == 0)
		t->waits_since = world_now;
	/* One of several servers may have given the lock to a shared holder as to an outsider. */
	if (!faults_any() && server_count == 1 && !is_blocked_on(r, c->now))
		break_rule(0, "turn", "rlock %d has to wait, and its turn is free", id_of(r));
}

/* --- canceled -------------------------------------------------------------- */

/* A run knows its parent from the last answer.  Its message shows that an answer has arrived. */
static bool
waits_below(const struct run *r, const struct run *parent, const struct change *c)
{
	/* --acquire has nothing left to cancel then, however late it exits. */
	if (r->verb == VERB_ACQUIRE && r->process->has_announced_grant)
		return false;
	if (faults_any() && turn_of(r)->confirmed != parent)
		return false;
	/* Only the links can tell a run of an ancestor whose token it lacks. */
	if (faults_have_deleted_links() && parent != r->outer && !family_inherits_token(r, parent))
		return false;
	return turn_of(r)->parents[c->server] == parent && holders_find(c->before, r) == NULL &&
	    r->process->has_announced_turn;
}

static void
note_stop(struct run *stopped, const struct change *c)
{
	const struct process *p;
	unsigned bit = 1u << c->server;

	if (stopped->stopped_on == 0)
		stopped->stopped_at = world_now;
	for (p = processes; p < processes + processes_used; p++) {
		if (!is_pending(p) || !family_descends_from(p->run, stopped))
			continue;
		turns[p->id].may_be_canceled |= (stopped->stopped_on & bit) == 0;
		if (holders_find(c->now, stopped) != NULL && waits_below(p->run, stopped, c) &&
		    turns[p->id].waits_since < stopped->stopped_at &&
		    (stopped->stopped_on & bit) == 0)
			turns[p->id].stopped |= bit;
	}
	stopped->stopped_on |= bit;
}

/* Does this script release the lock for the holder, by its own will or that of its token's user? */
static bool
is_release(const struct change *c, const struct run *holder)
{
	return c->caller == holder ||
	    (c->caller != NULL && c->caller->verb == VERB_RELEASE && c->caller->target == holder);
}

static bool
has_other_holders(const struct change *c, const struct holding *gone)
{
	const struct holding *h;

	for (h = c->now->at; h < c->now->at + c->now->count; h++)
		if (h->slot == gone->slot && holders_find(c->before, h->run) != NULL)
			return true;
	return false;
}

/* A waiter's record expires with the lease that it last saw.  If the parent vanishes earlier, but
 * the record stays, it looks like a release. */
static bool
can_notice_loss(const struct holding *gone, const struct change *c)
{
	if (c->caller != NULL && c->caller->verb == VERB_BREAK)
		return true;
	if (server_data(&servers[c->server])->count == 0)
		return true;
	/* If the clock was set back, the record outlasts the lease that the simulator has last seen. */
	if (servers[c->server].was_set_back)
		return false;
	return gone->until <= world_now + MS && !(gone->run->was_renewed && faults_any());
}

static bool
cancels_waiters(const struct run *gone)
{
	return !gone->releases || gone->terminated || gone->stopped_on != 0 ||
	    has_stopped_ancestor(gone);
}

/* If r's parent has ended, the server has put r below the next ancestor, even before r knows it. */
static bool
has_inherited(const struct run *ancestor, const struct run *r, const struct change *c)
{
	const struct run *parent = turn_of(r)->parents[c->server];

	/* A run may have learned its elder from a minority, which learn_ancestors does not count. */
	if (parent == NULL)
		return server_count > 1 && turn_of(r)->refusals > 0 &&
		    family_descends_from(r, ancestor);
	return holders_find(c->before, parent) == NULL && family_descends_from(parent, ancestor);
}

/* The parent of r no longer holds the lock on this server. */
static void
note_parent_gone(const struct run *r, const struct holding *gone, const struct change *c)
{
	const struct run *parent = gone->run;
	struct turn *t = turn_of(r);
	bool is_lost = !parent->releases;

	t->may_be_canceled |= cancels_waiters(parent);
	if (!waits_below(r, parent, c))
		return;
	/* It has got its turn in the last millisecond of the parent's lease. */
	if (c->caller == r && holders_find(c->now, r) != NULL && gone->until > world_now)
		return;

	if (is_lost && can_notice_loss(gone, c)) {
		t->lost |= 1u << c->server;
		t->lost_parent[c->server] = parent;
	} else if (c->caller == parent && parent->was_signaled && has_other_holders(c, gone))
		t->stopped |= 1u << c->server;
}

static void
note_departures(const struct change *c)
{
	const struct holding *h;
	const struct process *p;

	for (h = c->before->at; h < c->before->at + c->before->count; h++) {
		if (h->token != h->run->tokens || holders_find(c->now, h->run) != NULL)
			continue;
		if (is_release(c, h->run) && h->until > world_now + MS) {
			h->run->releases = true;
		} else {
			h->run->lost_by_fault = true;
			if (h->run->process->run == h->run)
				turn_of(h->run)->lost_grant[c->server] = h->token;
		}

		for (p = processes; p < processes + processes_used; p++) {
			turns[p->id].has_met_expiry |= h->until <= world_now + MS;
			if (is_pending(p) && holders_find_parent(c->before, p->run) == h->run)
				note_parent_gone(p->run, h, c);
			else if (is_pending(p) && has_inherited(h->run, p->run, c))
				turns[p->id].may_be_canceled |= cancels_waiters(h->run);
		}
	}
}

static void
check_canceled(const struct run *r)
{
	const struct turn *t = turn_of(r);

	if (is_majority(t->stopped | t->lost))
		break_rule(0, "canceled", "rlock %d starts, and its outer run %s", id_of(r),
		    t->lost != 0 ? "has lost the lock" : "was stopped");
}

/* --- what the rounds tell -------------------------------------------------- */

/* --break also cancels a run that has not yet learned of its parent's end. */
static bool
is_family_broken(const struct run *r, const struct change *c)
{
	const struct run *parent = turn_of(r)->parents[c->server];

	if (c->caller == NULL || c->caller->verb != VERB_BREAK || c->verdict != VERDICT_OK)
		return false;
	if (c->now->count == 0)
		return turn_of(r)->refusals > 0;
	return parent != NULL && verbs_may_take_lock(c, parent);
}

/* The server can read the UNSUBSCRIBE before the rest of a request, and then takes the run for dead. */
static bool
is_between_subscriptions(const struct process *p)
{
	const struct connection *c;
	int i;

	for (i = 0; i < CONNECTIONS_MAX; i++)
		if ((c = p->connections[i]) != NULL && c->client != NULL && c->client->unsubscribed)
			return true;
	return false;
}

static void
update_pending(struct run *r, const struct change *c)
{
	struct turn *t = turn_of(r);

	/* A failover can bring the parent back, and so can a renewal on one of several servers. */
	if (t->lost_parent[c->server] != NULL &&
	    holders_find(c->now, t->lost_parent[c->server]) != NULL)
		t->lost &= ~(1u << c->server);

	t->may_be_canceled |= r->is_step && holders_find(c->now, r->outer) == NULL;
	t->may_be_canceled |= is_family_broken(r, c);
	t->has_missed_message |= c->caller != r && is_between_subscriptions(r->process);
	t->was_blocked |= is_blocked_on(r, c->now) || is_blocked_on(r, c->before);
	r->may_be_shared |= may_be_shared(r);
	check_prompt(r);
}

static void
note_grant(struct run *r, const struct change *c)
{
	struct turn *t = turn_of(r);
	int i;

	r->lock_kind = c->now->kind;
	r->releases = r->lost_by_fault = false;
	/* The run may still count a grant that another server has lost. */
	t->lost_grant[c->server] = 0;
	for (i = 0; i < server_count; i++)
		r->lost_by_fault |= t->lost_grant[i] == r->tokens;
	r->has_joined =
	    r->kind != 'j' && r->outer != NULL && holders_find(c->now, r->outer) != NULL;
	if (holders_count_servers(r) == 1)
		r->is_shared = c->now->kind != 's' && r->kind != 'j';
}

void
turns_note_change(const struct change *c)
{
	struct run *stopped = verbs_find_stopped(c), *r;
	const struct process *p;
	int i;

	for (i = 0; i < c->now->count; i++) {
		r = c->now->at[i].run;
		if (r->process->run != r || holders_find(c->before, r) != NULL)
			continue;
		if (!turn_of(r)->has_started)
			note_grant(r, c);
		/* One of several servers may lack the ancestor that makes it shared. */
		r->is_shared &= is_shared(r, c->now);
	}
	/* A slow server can carry out the request of a run that has ended, and of its ancestors. */
	r = c->caller;
	if (r != NULL && c->acquires && r->command_began_at == 0)
		r->may_be_shared |= may_be_shared(r);
	if (c->caller != NULL && c->caller->verb == VERB_RENEW)
		c->caller->target->was_renewed = true;
	if (stopped != NULL)
		note_stop(stopped, c);
	note_departures(c);

	for (p = processes; p < processes + processes_used; p++) {
		if (!is_pending(p))
			continue;
		update_pending(p->run, c);
		if (p->run == c->caller && c->acquires)
			note_request(p->run, c);
	}
}

void
turns_note_fault(void)
{
	struct run *r;
	int i;

	for (i = 0; i < processes_used; i++)
		turns[i].stopped = 0;
	for (i = 0; (r = run_at(i)) != NULL; i++)
		r->stopped_on = 0;
}

void
turns_add_run(struct run *r, const struct config *cfg)
{
	*turn_of(r) = (struct turn) { .cfg = cfg };
	r->may_be_shared = may_be_shared(r);
}

/* r has got the lock without joining it. */
static void
check_orphans_come_first(const struct run *r)
{
	const struct process *p;
	const struct turn *t;

	for (p = processes; p < processes + processes_used; p++) {
		t = &turns[p->id];
		if (is_pending(p) && p->has_announced_turn && !t->may_be_canceled &&
		    !polls(p->run) && t->cfg->wait_ms == CONFIG_FOREVER && !p->run->is_step &&
		    !t->has_missed_message && holders_count_servers(p->run) == 0)
			break_rule(0, "orphan", "rlock %d gets the lock before rlock %d", id_of(r),
			    p->id);
	}
}

void
turns_check_start(struct run *r)
{
	struct turn *t = turn_of(r);
	const struct process *p;

	check_canceled(r);
	check_prompt(r);
	t->has_started = true;
	for (p = processes; p < processes + processes_used; p++)
		if (is_pending(p))
			check_prompt(p->run);

	counts.waited += r->process->has_announced_turn;
	counts.orphans += r->process->has_announced_turn && !r->has_joined;
	if (faults_any())
		return;

	/* With -n, a run only repeats a split vote, which is not a wait. */
	if (t->refusals > 2 * server_count && t->cfg->wait_ms != 0 &&
	    !r->process->has_announced_turn)
		break_rule(0, "turn", "rlock %d has not said that it waits for its turn", id_of(r));
	if (t->joined == 0)
		check_orphans_come_first(r);
}

/* --- status ---------------------------------------------------------------- */

static bool
may_give_up(const struct run *r)
{
	const struct turn *t = turn_of(r);

	if (r->is_step && has_stopped_ancestor(r))
		return true;
	if (t->cfg->wait_ms == CONFIG_FOREVER ||
	    world_now - r->started_at < t->cfg->wait_ms * MS * 99 / 100 - MS)
		return false;
	return t->was_blocked || !is_all(t->joined);
}

static bool
is_expected(const struct run *r, int status)
{
	const struct turn *t = turn_of(r);

	if (r->terminated || r->stopped_on != 0 || r->lost_by_fault)
		return true;
	if (r->process->task.began_at != 0)
		return status == 0 || (r->is_step && has_stopped_ancestor(r));

	switch (status) {
	case 0:
		return r->verb == VERB_ACQUIRE;
	case STATUS_USAGE:
		return t->may_be_stuck;
	case STATUS_BUSY:
		return may_give_up(r);
	default:
		return status == STATUS_LOST && t->may_be_canceled;
	}
}

void
turns_check_exit(const struct run *r, int status)
{
	const struct turn *t = turn_of(r);
	bool is_canceled = r->process->has_announced_turn && is_all(t->stopped | t->lost);

	counts.canceled +=
	    status == STATUS_LOST && r->process->has_announced_turn && !t->has_started;
	if (faults_any())
		return;

	if (is_canceled && status != STATUS_LOST && t->cfg->wait_ms == CONFIG_FOREVER)
		break_rule(0, "status", "rlock %d was canceled, and exits with %d", id_of(r),
		    status);
	else if (!is_expected(r, status))
		break_rule(0, status == STATUS_LOST && !t->has_started ? "orphan" : "status",
		    "rlock %d exits with %d, and nothing had happened to it or its outer run",
		    id_of(r), status);
}

void
turns_print(void)
{
	printf(
	    "%lld started after waiting for their turn (%lld as orphans), and %lld were canceled\n",
	    (long long)counts.waited, (long long)counts.orphans, (long long)counts.canceled);
}
