/* SPDX-License-Identifier: MIT */
/*
 * styles: one waiter that holds a lock back hides another that fails to.  In most rounds, all runs
 * of a lock therefore have the same style, except on a host or two that supply the holder.
 */
#include "styles.h"

#include "operator.h"
#include "pausers.h"
#include "process.h"
#include "replication.h"
#include "rules.h"

struct styles styles;

static const struct limit {
	const char *options[2];
	int64_t wait_us;
	bool keeps_trying;
} limits[] = {
	{ { "-w1d" }, NEVER, true },
	{ { "-winfinity" }, NEVER, true },
	{ { NULL }, NEVER, false },
	{ { "-r100000" }, NEVER, false },
	{ { "-w4s" }, 4 * SECOND, false },
	{ { "-r7" }, 4500 * MS, false },
	{ { "-n" }, 0, false },
	{ { "-n", "--connect-timeout=2s" }, 0, false },
};

#define LIMITS ((int)(sizeof(limits) / sizeof(limits[0])))
#define ENDLESS_LIMITS 4
#define WAITING_LIMITS 6

/* A run leaves out what does not fit its lock, its action, or its other options. */
static struct style {
	const struct limit *limit;
	enum action action;
	bool shares, retakes, has_two_locks, wants_replica, fences, has_note, has_history;
	bool has_min_hold, has_attempts, forces;
} common[LOCKS];

static bool has_common_styles, has_broken_host;

static const struct limit *
pick_limit(int lock)
{
	/* Near the end of its wait, a run has no time for a slow Sentinel. */
	if (operator_has_slow_sentinels())
		return &limits[0];
	if (one_in(3))
		return &limits[pick(ENDLESS_LIMITS)];
	return &limits[pick(lock != JOB_LOCK && styles.supersedes ? WAITING_LIMITS : LIMITS)];
}

/* The order of an initializer's calls depends on the compiler, so each gets a statement. */
static struct style
pick_style(int lock)
{
	struct style s;

	s.limit = pick_limit(lock);
	s.action = lock == JOB_LOCK ? ACTION_COMMAND : (enum action)pick(ACTIONS);
	s.shares = !one_in(3);
	s.retakes = styles.retake_odds > 0 && one_in(styles.retake_odds);
	s.has_two_locks = one_in(2);
	s.wants_replica = one_in(operator_is_drill() ? 4 : 12);
	s.fences = one_in(2);
	s.has_note = one_in(3);
	s.has_history = one_in(3);
	s.has_min_hold = one_in(4);
	s.has_attempts = !one_in(4);
	s.forces = one_in(4);
	return s;
}

/* A run with -n meets a hold-back only if a second host waits. */
static bool
is_patient_host(const struct run *r)
{
	return r->process->id / LOCKS < (common[r->lock].limit->wait_us == 0 ? 2 : 1);
}

/* The job always fails there.  Its runs have a style that lets them yield. */
static bool
is_broken_host(const struct run *r)
{
	return has_broken_host && r->process->id == JOB_LOCK;
}

static struct style
style_of(const struct run *r)
{
	struct style s;

	if (!is_patient_host(r) && has_common_styles)
		return common[r->lock];

	s = pick_style(r->lock);
	if (is_patient_host(r)) {
		s.limit = &limits[0];
		s.action = ACTION_COMMAND;
		s.shares = one_in(4);
	}
	if (is_broken_host(r))
		s.has_two_locks = s.forces = s.has_attempts = false;
	return s;
}

void
styles_begin(void)
{
	int lock;

	styles.kind_of_a = one_in(5) ? 's' : one_in(4) ? 'j' : 'x';
	styles.supersedes = styles.kind_of_a == 'x' && one_in(3);
	styles.kill_after_us = one_in(3) ? 20 * SECOND : KILL_AFTER;
	styles.job = (enum job)pick(3);
	if (pausers_exist() && styles.job == JOB_ONCE)
		styles.job = JOB_DURATION;
	styles.retake_odds = pick(3);

	has_broken_host = styles.job != JOB_ONCE && one_in(3);
	has_common_styles = operator_is_drill() || one_in(2);
	for (lock = 0; lock < LOCKS; lock++)
		common[lock] = pick_style(lock);
}

static void
add_limit(struct line *line, struct fact *f, const struct limit *limit)
{
	int i;

	for (i = 0; i < 2 && limit->options[i] != NULL; i++)
		line_add(line, "%s", limit->options[i]);
	f->wait_us = limit->wait_us;
	f->keeps_trying = limit->keeps_trying;
	f->run->may_give_up = !limit->keeps_trying;
}

static void
add_job(struct line *line, struct fact *f, const struct style *s)
{
	if (styles.job == JOB_ONCE)
		line_add(line, "--once=%llds", ONCE / SECOND);
	else if (styles.job == JOB_DURATION)
		line_add(line, "--every=%llds", EVERY / SECOND);
	else
		line_add(line, "--every=CRON_TZ=UTC * * * * *");

	if (s->has_attempts && styles.job != JOB_ONCE)
		line_add(line, "--attempts=1000");
	if (s->has_note && styles.job != JOB_ONCE)
		line_add(line, "--overdue-after=1h");
	if (s->has_history && styles.job == JOB_CRONTAB)
		line_add(line, "--grace=10s");
	if (is_broken_host(f->run))
		f->run->status = JOB_FAILS << 8;
	f->forces = s->forces;
	if (f->forces)
		line_add(line, "--force");
}

/* Most of these options exclude each other. */
static void
add_lock_option(struct line *line, struct fact *f, const struct style *s)
{
	struct run *r = f->run;

	if (r->lock != JOB_LOCK && styles.supersedes)
		line_add(line, "--supersede");
	else if (r->kind != 'x')
		line_add(line, r->kind == 's' ? "-s" : "-j2");
	else if (s->retakes && s->action != ACTION_ACQUIRE) {
		f->retakes = true;
		line_add(line, "--on-lost=retake");
	} else if (s->has_two_locks) {
		f->has_two_locks = true;
		if (r->lock == JOB_LOCK)
			f->has_private_lock = !pausers_exist() || one_in(2);
		else
			f->has_private_lock = !one_in(4);

		if (f->has_private_lock)
			line_add(line, "-k" PRIVATE_LOCK "%d", r->number);
		else if (r->lock == JOB_LOCK) /* which then has to start with start_job.lua */
			line_add(line, "-kC%d", r->number);
		else
			line_add(line, "-kC");
	}

	if (s->wants_replica && primary->redis.info.replicas > 0) {
		r->wants_replica = true;
		line_add(line, "--replicas=1");
	}
}

static void
add_action(struct line *line, const struct run *r, const struct style *s)
{
	if (s->action == ACTION_ACQUIRE) {
		line_add(line, "--acquire");
		return;
	}

	line_add(line, "--kill-after=%llds", (long long)(styles.kill_after_us / SECOND));
	if (s->has_history || r->lock == JOB_LOCK)
		line_add(line, "--history=1000");
	if (s->has_min_hold && r->kind != 's')
		line_add(line, "--min-hold=100ms");
	line_add(line, s->action == ACTION_SECTION ? "9" : "true");
}

void
styles_add(struct line *line, struct fact *f)
{
	struct run *r = f->run;
	const struct style s = style_of(r);

	if (r->lock != JOB_LOCK && (styles.kind_of_a != 's' || s.shares))
		r->kind = styles.kind_of_a;
	f->action = s.action;

	line_add(line, "-t%llds", (long long)(r->ttl_us / SECOND));
	add_limit(line, f, s.limit);
	if (r->lock == JOB_LOCK)
		add_job(line, f, &s);
	add_lock_option(line, f, &s);
	if (s.fences && !f->retakes)
		line_add(line, "--fence");
	if (s.has_note)
		line_add(line, "--note=planned");
	add_action(line, r, &s);
}
