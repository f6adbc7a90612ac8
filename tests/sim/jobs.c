/* SPDX-License-Identifier: MIT */
/*
 * jobs: thirty hosts start the same job in each of forty periods, with clocks that are up
 * to 0.4 periods apart.  The job is short, or takes most of a period, and can fail.  Hosts
 * are killed or cut off, and the server restarts with its data.
 *
 * Rounds with an even seed have stalls instead, if the fault "busy" is chosen.  In every eighth
 * period, the server answers nobody for over half a period, at the grant or at the release.  These
 * rounds have up to three hosts, whose clocks agree, because a late host would make up for a run
 * that was skipped.  Only the first attempt of a period with a stall can fail.
 *
 * In every eighth round, two to four hosts have one attempt, and no faults.  One host is broken: it
 * is the first to ask in each period, and its command always fails.  Now and then, it is the only one.
 *
 * These rules come on top of those in rules.c:
 *
 *   every      In each period, the server records one success.  If there is none, a run has
 *              failed, and the job takes so long that no time was left for another one.
 *              A period with a stall may have none, since the lease can expire, and so may one in
 *              which a pause has skipped a run.
 *   attempts   In some rounds with stalls, the job has the default of one attempt.  A request
 *              that times out does not use it up, so a run is refused only after a command has
 *              started.
 *   broken     The broken host costs the first period, in which nothing is known of it, and no other.
 *              If it is the only host, it makes its attempt.
 *   history    Each run whose command has started is in the history, with the end that it
 *              has had.  Only a run that a fault has hit may be there without an end, or as
 *              lost.
 */
#include "jobs.h"

#include <stdio.h>
#include <string.h>

#include "faults.h"
#include "line.h"
#include "network.h"
#include "pausers.h"
#include "process.h"
#include "rules.h"
#include "world.h"

#define HOSTS 30
#define PERIODS 40
#define PERIOD (60 * SECOND)
#define BUSY 75 /* the exit status */
#define BROKEN_HOST 0
#define END ((PERIODS + 3) * PERIOD)

/* A host starts the job although the last run still waits, so it has two processes. */
_Static_assert(2 * HOSTS + PAUSERS <= PROCESSES_MAX, "two processes for each host");

/* What is to happen in each period of a round with stalls.  The numbers count down. */
static struct {
	bool has_stall;
	bool is_alone;	/* the broken host; in the rounds that have one */
	bool met_pause; /* one of its runs; in any round */
	int failures;
	int releases_to_stall; /* 1: the next release stalls */
	struct run *late_run;  /* whose first request arrived half a period late, and was granted */
} plans[PERIODS];

/* What is known of a run, by its number. */
static struct {
	int period;
	struct run *run;
	bool started;	       /* its command */
	int status;	       /* of the command, as of waitpid(2) */
	bool meets_long_stall; /* at its start, half a period of a stall is left */
	bool is_late;	       /* its first request waits for the end of a stall */
	bool is_paused_late;   /* it had waited for all of its period when a pause skipped it */
	bool has_entry;	       /* in the history */
} facts[2 * HOSTS * PERIODS];  /* with room for the pausers */

static struct line line;
static int fact_count;
static bool is_long, has_broken_host, has_stalls, has_long_timeouts;
static int64_t last_began_at; /* a command */
static int failure_odds;      /* one in so many runs fails; 0: none */
static int64_t rounds, successes, failures, without_end, skipped_periods;

/* --- a run ----------------------------------------------------------------- */

/* The process has ended, or was killed: note what has become of its command. */
static void
note_end(struct process *p)
{
	int i = p->run->number;

	facts[i].started = p->task.ends_at != 0;
	facts[i].status = p->task.status;
}

static void
run_job(struct process *p)
{
	int status = worker_run(&line.config);

	trace(p->id, "exits with %d", status);
	note_end(p);
	plans[facts[p->run->number].period].met_pause |= p->run->met_pause;
	facts[p->run->number].is_paused_late =
	    p->run->met_pause && world_now >= (facts[p->run->number].period + 1) * PERIOD;
	if (status == BUSY && has_stalls && !p->run->met_pause &&
	    last_began_at < (facts[p->run->number].period + 1) * PERIOD)
		break_rule(0, "attempts", "rlock %d is refused, and no command has started", p->id);
	/* The job may fail, and the time to wait may be over. */
	rules_run_ended(p->run, status == p->run->status >> 8 ? 0 : status);
}

static void
on_cron(const struct event *e)
{
	struct process *p = e->object;
	struct run *r;

	if (p->alive)
		return;
	r = run_new(p, 0, 'x');
	r->ttl_us = line.config.ttl_ms * MS;
	r->may_give_up = true;
	r->length_us = is_long ? PERIOD * (has_stalls ? 6 : 7) / 10 : between(0, SECOND);
	r->status = failure_odds > 0 && one_in(failure_odds) ? 1 << 8 : 0;
	if (has_broken_host && p->host == BROKEN_HOST)
		r->status = 1 << 8;
	facts[r->number].run = r;
	facts[r->number].period = (int)e->number;
	facts[r->number].meets_long_stall = servers[0].busy_until > world_now + PERIOD / 2;
	facts[r->number].is_late = has_long_timeouts && facts[r->number].meets_long_stall;
	fact_count = r->number + 1;
	trace(p->id, "starts, for period %d", (int)e->number);
	process_start(p, run_job);
}

/* --- faults ---------------------------------------------------------------- */

/* Hit the process that runs the job, or any other one, as soon as there is one. */
static void
on_fault(const struct event *e)
{
	static const char *const names[] = { "kill", "vanish", "restart", "cut" };
	struct process *hit = NULL;
	bool prefer_job = one_in(2);
	int i, alive = 0;

	for (i = 0; i < 2 * HOSTS; i++) {
		if (!processes[i].alive)
			continue;
		if (one_in(++alive) || (prefer_job && processes[i].task.running))
			hit = &processes[i];
		if (prefer_job && processes[i].task.running)
			break;
	}
	if (hit != NULL)
		faults_strike(names[pick(4)], hit);
	else if (world_now < PERIODS * PERIOD)
		event_at(world_now + 50 * MS, on_fault, NULL, e->number);
}

/* The run's lease expires, so its failure is left to a late release, which comes after the retries
 * of other hosts. */
static void
isolate(struct process *p)
{
	int64_t us = between(p->run->ttl_us, 4 * p->run->ttl_us);

	faults_count("isolate");
	trace(TRACE_FAULT, "rlock %d is cut off for %.3f s", p->id, (double)us / 1e6);
	p->isolated_until[0] = world_now + us;
	for (int i = 0; i < CONNECTIONS_MAX; i++)
		if (p->connections[i] != NULL)
			connection_silence(p->connections[i], true);
	run_hit(p->run, p->isolated_until[0] + 10 * SECOND);
}

static void
on_command_without_stalls(struct process *p, bool begins)
{
	if (!begins) {
		rules_command_ended(p->run);
		return;
	}

	rules_command_began(p->run, 0);
	if (p->run->status != 0 && !has_broken_host && faults_is_chosen("isolate") && one_in(3))
		isolate(p);
}

static void
schedule(void)
{
	int64_t clock_error;
	int host, period;

	for (host = 0; host < HOSTS; host++) {
		clock_error = between(-PERIOD / 5, PERIOD / 5);
		for (period = 0; period < PERIODS; period++)
			event_at((period + 1) * PERIOD + clock_error, on_cron,
			    &processes[2 * host + period % 2], period);
	}
	for (period = 0; period < PERIODS; period++)
		event_at(between(period * PERIOD, (period + 1) * PERIOD), on_fault, NULL, 0);
}

/* --- a broken host --------------------------------------------------------- */

/* The other hosts start after it, but before its yield of three seconds ends. */
static void
schedule_with_broken_host(void)
{
	int hosts = (int)between(2, 4);

	for (int period = 0; period < PERIODS; period++) {
		int64_t at = (period + 1) * PERIOD;

		plans[period].is_alone = period % 8 == 5;
		event_at(at + between(0, SECOND / 2), on_cron,
		    &processes[2 * BROKEN_HOST + period % 2], period);
		for (int host = 1; host < hosts && !plans[period].is_alone; host++)
			event_at(at + between(SECOND, 2900 * MS), on_cron,
			    &processes[2 * host + period % 2], period);
	}
}

static void
check_broken_host(const int *succeeded, const int *others)
{
	bool is_known = false;

	for (int i = 0; i < PERIODS; i++) {
		int successes_due = is_known && !plans[i].is_alone;

		if (!plans[i].met_pause &&
		    (succeeded[i] != successes_due || others[i] != 1 - successes_due))
			break_rule(0, "broken", "period %d has %d successes and %d other runs", i,
			    succeeded[i], others[i]);
		is_known = is_known || (others[i] > 0 && !plans[i].is_alone);
	}
}

/* --- stalls ---------------------------------------------------------------- */

static void
on_stall(const struct event *e)
{
	(void)e;
	faults_stall(&servers[0], between(PERIOD * 11 / 20, PERIOD * 11 / 10));
}

static void
on_command(struct process *p, bool begins)
{
	int period = facts[p->run->number].period;

	if (begins) {
		rules_command_began(p->run, 0);
		last_began_at = world_now;
		if (facts[p->run->number].is_late)
			plans[period].late_run = p->run;
		if (plans[period].failures-- > 0)
			p->task.status = p->run->status = 1 << 8;
		return;
	}

	rules_command_ended(p->run);
	if (--plans[period].releases_to_stall == 0)
		on_stall(NULL);
}

static void
schedule_with_stalls(void)
{
	int hosts = (int)between(1, 3), host, period;

	/* After a stall, the runs of several periods can wait on one host. */
	for (host = 0; host < hosts; host++)
		for (period = 0; period < PERIODS; period++)
			event_at((period + 1) * PERIOD + between(0, SECOND), on_cron,
			    &processes[4 * host + period % 4], period);

	/* A long job needs the periods in between to catch up. */
	for (period = 1; period < PERIODS; period += 8) {
		plans[period].has_stall = true;
		plans[period].failures = one_in(2);
		if (one_in(2))
			event_at((period + 1) * PERIOD - MS, on_stall, NULL, 0);
		else
			plans[period].releases_to_stall = 1 + pick(1 + plans[period].failures);
	}
}

/* --- the rules ------------------------------------------------------------- */

/* A success that is not recorded lets another host repeat the job. */
static bool
may_lack_end(struct run *r)
{
	if (!facts[r->number].started || facts[r->number].status != 0)
		return r->hit;
	if (r->back_by == NEVER)
		return admitted(REPEAT_INTERRUPTED, r);
	return r->back_by >= r->command_ended_at + r->ttl_us / 2 && admitted(REPEAT_OUTAGE, r);
}

/* Does this entry say what has become of the run?  Counts the successes and the others of
 * its period. */
static void
check_entry(const struct text *entry, int *succeeded, int *others)
{
	char text[100], outcome[16] = "";
	int token, status = -1, i;
	struct run *r = run_of_token(entry, &token);

	snprintf(text, sizeof(text), "%.*s", (int)entry->len, entry->data);
	(void)sscanf(text, "%*d %*d %d %15[a-z]", &status, outcome);
	if (strcmp(outcome, "paused") == 0 && r->met_pause)
		return;

	i = r->number;
	if (strcmp(outcome, "missed") == 0 && facts[i].is_paused_late)
		return;
	if (strcmp(outcome, "missed") == 0 && facts[i].meets_long_stall && token < r->tokens &&
	    facts[i].started && excused(HISTORY_STALLED))
		return;

	facts[i].has_entry = true;
	if (strcmp(outcome, "ran") == 0 && status == 0)
		succeeded[facts[i].period]++;
	else
		others[facts[i].period]++;
	if (strcmp(outcome, "ran") != 0) {
		without_end++;
		if (!may_lack_end(r))
			break_rule(0, "history", "no fault explains the entry of run %d: %s", i,
			    text);
	} else if (!facts[i].started || status != facts[i].status >> 8)
		break_rule(0, "history", "run %d has the entry: %s", i, text);
}

static void
check_history(void)
{
	static const char key[] = "rlock:runs:{lock:A}";
	const struct object *o = store_find(server_data(&servers[0]), key, strlen(key));
	int succeeded[PERIODS] = { 0 }, others[PERIODS] = { 0 };
	int i;

	for (i = 0; o != NULL && i < o->count; i++)
		check_entry(&o->members[i].name, succeeded, others);
	for (i = 0; i < fact_count; i++)
		if (facts[i].started && !facts[i].has_entry)
			break_rule(0, "history", "run %d of period %d is missing", i,
			    facts[i].period);
	if (has_broken_host)
		check_broken_host(succeeded, others);
	for (i = 0; i < PERIODS; i++) {
		successes += succeeded[i];
		failures += others[i];
		skipped_periods += succeeded[i] == 0;
		if ((plans[i].has_stall || plans[i].met_pause || has_broken_host) &&
		    succeeded[i] == 0)
			continue;
		if (succeeded[i] == 2 && plans[i].late_run != NULL &&
		    admitted(REPEAT_LATE_REQUEST, plans[i].late_run))
			continue;
		if (succeeded[i] != 1 && !(succeeded[i] == 0 && is_long && others[i] > 0))
			break_rule(0, "every", "period %d has %d successes and %d other runs", i,
			    succeeded[i], others[i]);
	}
}

/* --- rounds ---------------------------------------------------------------- */

static void
read_options(void)
{
	line_begin(&line);
	line_add(&line, "-q");
	line_add(&line, "-uredis://127.0.0.1");
	line_add(&line, "-kA");
	line_add(&line, "--every=60");
	line_add(&line, "--history=1000");
	if (!has_stalls || !one_in(2))
		line_add(&line, "-t10");
	line_add(&line, "-w%d", has_stalls ? 180 : 48);

	if (!has_broken_host && (!has_stalls || !one_in(2)))
		line_add(&line, "--attempts=1000");
	/* With these timeouts, a run accepts a late grant instead of asking again. */
	has_long_timeouts = has_stalls && one_in(2);
	if (has_long_timeouts) {
		line_add(&line, "--connect-timeout=90");
		line_add(&line, "--command-timeout=90");
	}

	line_add(&line, "true");
	line_read(&line);
}

bool
jobs_play_round(uint64_t seed)
{
	int i;

	world_begin(seed);
	processes_reset();
	servers_reset(1);
	rules_begin(seed, 0);
	faults_begin(0, END);
	memset(facts, 0, sizeof(facts));
	memset(plans, 0, sizeof(plans));
	fact_count = 0;
	last_began_at = 0;
	is_long = one_in(2);
	has_stalls = seed % 2 == 0 && faults_is_chosen("busy");
	has_broken_host = seed % 8 == 3;
	failure_odds = has_stalls || has_broken_host || one_in(3) ? 0 : (int)between(2, 10);
	read_options();
	for (i = 0; i < 2 * HOSTS; i++) {
		processes[i].host = i / (has_stalls ? 4 : 2);
		processes[i].on_killed = note_end;
		processes[i].on_command = has_stalls ? on_command : on_command_without_stalls;
		process_choose_clock(&processes[i], 100);
	}
	if (has_stalls)
		schedule_with_stalls();
	else if (has_broken_host)
		schedule_with_broken_host();
	else
		schedule();
	pausers_begin(&(struct pausers_setting) { .url = "redis://127.0.0.1",
	    .jobs = 1,
	    .first_process = 2 * HOSTS,
	    .until = PERIODS * PERIOD,
	    .length_us = PERIOD });
	while (rules_broken_lock() == -1 && (world_now < END || processes_any_alive()))
		(void)world_step();
	if (rules_broken_lock() == -1)
		rules_end();
	if (rules_broken_lock() == -1)
		check_history();
	pausers_end();
	for (i = 0; i < 2 * HOSTS; i++)
		memory_free_all(&processes[i]);
	rounds++;
	return rules_broken_lock() == -1;
}

void
jobs_print(void)
{
	printf(
	    "%lld periods: %lld successes, %lld other runs (%lld without an end), %lld periods without success\n",
	    (long long)rounds * PERIODS, (long long)successes, (long long)failures,
	    (long long)without_end, (long long)skipped_periods);
}
