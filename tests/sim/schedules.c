/* SPDX-License-Identifier: MIT */
/*
 * schedules: thirty hosts have the same crontab line, and clocks that are up to
 * 20 seconds wrong.  The job can fail, also on all hosts.  Hosts are down, catch
 * up late, or are killed; the server restarts with its data; somebody runs
 * --stop.  A monitor runs --overdue in each period, and just before its end.
 * Every third host leaves out the options that have a default.
 *
 *   exclusion  Two commands never run at once.
 *   every      A command does not start in a period that has had a success, and
 *              a run is not skipped in any other.  The period of a late run ends
 *              early for a host in another time zone that starts on time.
 *   attempts   No more commands start in a period than --attempts allows, and no
 *              run is refused before that.  Without -w, a run may give up when
 *              its period ends.
 *   stop       No command starts in a period that was stopped, and --stop
 *              returns only when the command has ended.
 *   overdue    A period without a success is reported before it ends, unless
 *              the job runs.  There is no other alarm.
 *   end        Every run ends.
 */
#include "schedules.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "cron.h"
#include "faults.h"
#include "line.h"
#include "process.h"
#include "rules.h"
#include "system.h"

#define HOSTS 30
#define MONITOR (2 * HOSTS) /* a host has two processes */
#define STOPPER (MONITOR + 1)
#define MINUTE (60 * SECOND)
#define DAY (1440 * MINUTE)
#define CLOCK_ERROR (20 * SECOND)
#define EARLY (5 * SECOND)
#define ON_TIME (3 * MINUTE) /* the default of --grace */
#define TTL rules_longest_ttl_us(30 * SECOND)
#define GRACE (10 * MINUTE) /* until an alarm, at most */
#define BUSY 75		    /* the exit status */

_Static_assert(STOPPER < PROCESSES_MAX, "a process for each");

/* Scheduled times, by the server's clock. */
struct times {
	int64_t start, next, after_next;
	int64_t late_at; /* the start of its run, if that was late; or 0 */
};

static struct actor {
	struct line line;
	struct times period; /* of its run */
	int64_t started_at;  /* by the clock of its host, plus the time for an early timer */
	int64_t gives_up_at; /* by world_now; NEVER with -w */
} actors[STOPPER + 1];

/* What the server knows.  If a host is killed, the rules cannot be sure. */
static struct knowledge {
	struct times done; /* of the last success */
	struct times tried;
	int attempts; /* in that period */
	bool stopped;
} sure, maybe, before_end;

static struct crontab *crontab;
static int zones[HOSTS];
static int64_t clock_errors[HOSTS];
static int64_t began_at, ends_at; /* by the server's clock */
static int attempts_max;
static int64_t bad_until, dark_until; /* all runs fail; all hosts are down */
static struct process *last_ended, *to_stop;
static int64_t last_ended_at, changed_at;
static int64_t periods, successes, failures, refused, stops, probes, alarms;

static int64_t
server_now(void)
{
	return began_at + world_now;
}

static struct times
period_at(int zone, int64_t at)
{
	int i = cron_period(crontab, zone, at);
	const int64_t *t = crontab->times[zone] + i;

	return (struct times) { t[0], t[1], t[2], 0 };
}

static struct process *
find_running(const struct process *but)
{
	int i;

	for (i = 0; i < MONITOR; i++)
		if (processes[i].task.running && &processes[i] != but)
			return &processes[i];
	return NULL;
}

/* --- runs ------------------------------------------------------------------ */

/* A late run only guesses its time zone, so it covers no later time of a run that is on time. */
static bool
covers(const struct times *period, const struct actor *a)
{
	bool is_due_after_guess =
	    period->late_at != 0 && a->period.late_at == 0 && a->period.start > period->late_at;

	return a->started_at < period->next && !is_due_after_guess;
}

static void
count_attempt(struct knowledge *k, const struct actor *a)
{
	if (!covers(&k->tried, a))
		*k = (struct knowledge) { .done = k->done, .tried = a->period };
	k->attempts++;
}

static bool
is_closed(const struct knowledge *k)
{
	return k->tried.next != 0 && (k->stopped || k->attempts >= attempts_max);
}

static void on_stop(const struct event *);
static void on_fault(const struct event *);
static void on_probe(const struct event *);

static void
command_begins(struct process *p)
{
	const struct actor *a = &actors[p->id];
	int64_t at = world_now + between(0, p->run->length_us);

	rules_count_acquisition();
	if (find_running(p) != NULL)
		break_rule(0, "exclusion", "rlock %d runs next to rlock %d", p->id,
		    find_running(p)->id);
	if (covers(&sure.done, a))
		break_rule(0, "every", "rlock %d runs the job again", p->id);
	if (covers(&sure.tried, a) && is_closed(&sure))
		break_rule(0, sure.stopped ? "stop" : "attempts",
		    "rlock %d starts the job after %d attempts%s", p->id, sure.attempts,
		    sure.stopped ? " and --stop" : "");
	count_attempt(&sure, a);
	count_attempt(&maybe, a);
	if (p->run->length_us > TTL)
		event_at(p->task.ends_at - SECOND, on_probe, NULL, 0);
	if (p->run->length_us > TTL && one_in(2))
		event_at(at, on_stop, p, 0);
	else if (one_in(5))
		event_at(one_in(4) ? p->task.ends_at + pick(200) : at, on_fault, p, 0);
}

static void
command_ends(struct process *p)
{
	before_end = sure;
	last_ended = p;
	last_ended_at = world_now;
	/* A command that was stopped has not succeeded, even if it exits with 0. */
	sure.stopped = sure.stopped || p->task.got_term;
	if (p->task.status != 0 || p->task.got_term) {
		failures++;
		return;
	}
	successes++;
	sure = maybe = (struct knowledge) { .done = actors[p->id].period };
}

static void
on_command(struct process *p, bool begins)
{
	changed_at = world_now;
	if (begins)
		command_begins(p);
	else
		command_ends(p);
}

/* The server may have counted an attempt, and may not have heard of its end. */
static void
on_killed(struct process *p)
{
	changed_at = world_now;
	if (p->task.began_at == 0)
		count_attempt(&maybe, &actors[p->id]);
	else if (p == last_ended && world_now < last_ended_at + TTL) {
		maybe.tried = before_end.tried;
		maybe.attempts = MAX(maybe.attempts, before_end.attempts);
		if (p->task.status == 0)
			(void)admitted(REPEAT_INTERRUPTED, p->run);
		if (find_running(p) == NULL)
			sure = before_end;
	}
}

static void
run_job(struct process *p)
{
	int status = worker_run(&actors[p->id].line.config);
	const struct actor *a = &actors[p->id];

	trace(p->id, "exits with %d", status);
	p->run->ended = true;
	if (p == last_ended)
		last_ended = NULL;
	if (p->task.began_at != 0 || (status == 0 && covers(&maybe.done, a)))
		return;
	refused++;
	if (status == BUSY && world_now + SECOND > a->gives_up_at)
		return;
	if (status != BUSY || !covers(&maybe.tried, a) || !is_closed(&maybe))
		break_rule(0, status == BUSY ? "attempts" : "every",
		    "rlock %d exits with %d, and its job is due", p->id, status);
}

static void
start(struct process *p, void (*main)(struct process *))
{
	line_add(&actors[p->id].line, "-uredis://127.0.0.1");
	if (p->id < MONITOR)
		line_add(&actors[p->id].line, "true");
	line_read(&actors[p->id].line);
	process_start(p, main);
}

static void
start_run(const struct event *e)
{
	int host = (int)e->number;
	struct process *p = &processes[2 * host + processes[2 * host].alive];
	struct actor *a = &actors[p->id];
	bool is_bad = world_now < bad_until, uses_defaults = host % 3 == 0;

	if (p->alive || world_now < dark_until)
		return;
	system_wall_offset_us = began_at + clock_errors[host];
	a->started_at = server_now() + clock_errors[host] + EARLY;
	a->period = period_at(zones[host], a->started_at);
	if (a->started_at - a->period.start > EARLY + ON_TIME)
		a->period.late_at = a->started_at;
	(void)run_new(p, 0, 'x');
	p->run->ttl_us = TTL;
	p->run->length_us = between(0, !is_bad && one_in(15) ? 7 * MINUTE : 2 * SECOND);
	p->run->status = is_bad || one_in(6) ? 1 << 8 : 0;
	unsetenv("TZ");
	system_set_host_zone(cron_zones[zones[host]]);
	line_begin(&a->line);
	line_add(&a->line, "-kA");
	a->gives_up_at = NEVER;
	if (uses_defaults)
		a->gives_up_at = a->period.next - began_at - clock_errors[host];
	else
		line_add(&a->line, "-w6h");
	if (!uses_defaults || TTL != LONG_TTL)
		line_add(&a->line, "-t%lld", (long long)(TTL / SECOND));
	line_add(&a->line, "--every=%s", crontab->expression);
	if (!uses_defaults || attempts_max != 1)
		line_add(&a->line, "--attempts=%d", attempts_max);
	trace(p->id, "starts in %s, for the period from %lld to %lld s", cron_zones[zones[host]],
	    (long long)((a->period.start - began_at) / SECOND),
	    (long long)((a->period.next - began_at) / SECOND));
	start(p, run_job);
}

/* cron starts the job on a host, unless that is down.  It may catch up. */
static void
on_cron(const struct event *e)
{
	int host = (int)e->number;
	int64_t now = server_now() + clock_errors[host];
	int64_t next = period_at(zones[host], now).next;

	if (!one_in(8))
		start_run(e);
	else if (one_in(3))
		event_at(world_now + between(0, next - now - MINUTE), start_run, NULL, host);
	if (next < ends_at)
		event_at(world_now + next - now + between(0, SECOND), on_cron, NULL, host);
}

/* --- faults, and --stop ---------------------------------------------------- */

static void
on_fault(const struct event *e)
{
	static const char *const names[] = { "kill", "vanish", "restart", "cut" };

	faults_strike(names[pick(4)], e->object);
}

static void
run_stopper(struct process *p)
{
	int64_t generation = to_stop->generation;
	int status = worker_run(&actors[p->id].line.config);

	trace(p->id, "--stop exits with %d", status);
	stops += status == 0;
	if (status == 0 && to_stop->generation == generation && to_stop->task.running)
		break_rule(0, "stop", "--stop returns, and rlock %d still runs", to_stop->id);
}

static void
on_stop(const struct event *e)
{
	struct process *p = &processes[STOPPER];

	if (p->alive)
		return;
	to_stop = e->object;
	maybe.stopped = true;
	(void)run_new(p, 0, 'x');
	line_begin(&actors[STOPPER].line);
	line_add(&actors[STOPPER].line, "--stop");
	line_add(&actors[STOPPER].line, "-kA");
	start(p, run_stopper);
}

/* --- the monitor ----------------------------------------------------------- */

static bool
may_be_overdue(void)
{
	int64_t now = server_now();

	if (is_closed(&maybe) && find_running(NULL) == NULL)
		return true;
	return now > sure.done.after_next ||
	    (now > sure.done.next + MINUTE && find_running(NULL) == NULL);
}

static bool
must_be_overdue(void)
{
	const struct times *done = &maybe.done;
	int64_t now = server_now();

	if (find_running(NULL) != NULL)
		return now > done->after_next + GRACE;
	return now > done->next + MIN(GRACE, done->after_next - done->next - MINUTE);
}

static void
run_monitor(struct process *p)
{
	int status = worker_run(&actors[p->id].line.config);

	trace(p->id, "--overdue exits with %d", status);
	/* The server learns of a killed host only when its lease expires. */
	if (status > 1 || sure.done.next == 0 || world_now < changed_at + TTL + HOLD_BACK)
		return;
	probes++;
	alarms += status;
	if (status == 1 ? !may_be_overdue() : must_be_overdue())
		break_rule(0, "overdue", "%s; the job was due at %lld s",
		    status == 1 ? "a false alarm" : "no alarm",
		    (long long)((sure.done.next - began_at) / SECOND));
}

static void
on_probe(const struct event *e)
{
	struct process *p = &processes[MONITOR];

	(void)e;
	if (p->alive)
		return;
	(void)run_new(p, 0, 'x');
	line_begin(&actors[MONITOR].line);
	line_add(&actors[MONITOR].line, "--overdue");
	start(p, run_monitor);
}

/* A period of the first host begins in two clock errors. */
static void
on_period(const struct event *e)
{
	struct times period = period_at(zones[0], server_now() + 2 * CLOCK_ERROR);
	int64_t next = period.next - began_at - 2 * CLOCK_ERROR;

	on_probe(e);
	if (period.start >= ends_at)
		return;
	periods++;
	if (one_in(12))
		bad_until = next;
	else if (one_in(20))
		dark_until = between(world_now, 2 * next - world_now);
	event_at(between(world_now, next), on_probe, NULL, 0);
	event_at(next, on_period, NULL, 0);
}

/* --- rounds ---------------------------------------------------------------- */

/* Half of the short rounds begin just before the clocks change somewhere. */
static void
choose_time(int zone, bool is_long)
{
	static const int64_t changes[] = { 1805018400, 1806195600, 1824944400, 1825578000 };
	int count = is_long ? 1000 : 12, first;
	int64_t at = changes[pick(4)] * SECOND;

	if (is_long)
		at = changes[0] * SECOND;
	else if (one_in(2))
		at -= between(0, 60 * DAY);
	first = cron_period(crontab, zone, at) - pick(is_long ? 40 : count / 2);
	began_at = crontab->times[zone][first] - 2 * MINUTE;
	first = MIN(first + count, crontab->counts[zone] - 1);
	ends_at = MIN(crontab->times[zone][first], began_at + 365 * DAY);
}

static void
set_up_hosts(int zone)
{
	int64_t first;
	int i;

	for (i = 0; i < HOSTS; i++) {
		zones[i] = crontab->in_all_zones ? (zone + i) % CRON_ZONES : zone;
		clock_errors[i] = between(-CLOCK_ERROR, CLOCK_ERROR);
		first = period_at(zones[i], began_at + MINUTE).next;
		event_at(first - began_at - clock_errors[i], on_cron, NULL, i);
	}
	for (i = 0; i <= STOPPER; i++) {
		processes[i].host = i / 2;
		processes[i].on_killed = on_killed;
		processes[i].on_command = on_command;
		processes[i].booted_us = between(1, 100000) * SECOND;
	}
}

bool
schedules_play_round(uint64_t seed, bool is_long)
{
	int i, zone;

	world_begin(seed);
	processes_reset();
	servers_reset(1);
	rules_begin(seed, RULES_OF_CALLER);
	servers[0].redis.after_script = NULL;
	faults_begin(0, NEVER);
	crontab = &crontabs[seed % CRONTABS];
	attempts_max = seed / CRONTABS % 2 == 0 ? 1000 : (int)between(1, 3);
	zone = pick(is_long ? 2 : CRON_ZONES);
	choose_time(zone, is_long);
	(void)server_data(&servers[0]);
	servers[0].clock_offset_us = began_at - servers[0].redis.now_us;
	sure = maybe = (struct knowledge) { 0 };
	bad_until = dark_until = changed_at = 0;
	last_ended = NULL;
	trace(TRACE_FAULT, "'%s' with --attempts %d, from %lld s after 1970", crontab->expression,
	    attempts_max, (long long)(began_at / SECOND));
	set_up_hosts(zone);
	event_at(2 * MINUTE - 2 * CLOCK_ERROR, on_period, NULL, 0);
	while (rules_broken_lock() == -1 && server_now() < ends_at + 10 * DAY && world_step())
		;
	if (rules_broken_lock() == -1)
		rules_end();
	for (i = 0; i <= STOPPER; i++)
		memory_free_all(&processes[i]);
	return rules_broken_lock() == -1;
}

void
schedules_print(void)
{
	printf(
	    "%lld periods: %lld successes, %lld failures, %lld runs refused, %lld times --stop; %lld alarms in %lld checks\n",
	    (long long)periods, (long long)successes, (long long)failures, (long long)refused,
	    (long long)stops, (long long)alarms, (long long)probes);
}
