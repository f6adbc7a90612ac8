/* SPDX-License-Identifier: MIT */
/*
 * settings: three hosts start the lines of a crontab for nine days around a change of the clocks,
 * or for a hundred periods if that is less.  Half of the starts are five or ten minutes late.
 * Commands fail, and connections break.  In two settings, half of the periods fail on all hosts,
 * and somebody runs the line by hand on a host in another time zone.  Such a repair counts only for
 * the period in which it starts.
 *
 *   dropped    Each start runs, is skipped by a success of its own schedule for that time, or has
 *              a warning: its own, or one since the last success.  And a warning is enough only if
 *              rlock is not told the scheduler's zone, or if the start is late and the last success
 *              is a repair.
 *   twice      No scheduled time has two successes, unless a host starts late and knows a wrong
 *              zone, in which it may seem to be on time, or a repair has used a wrong zone.
 *   warning    A start that is on time, and is rightly skipped, prints nothing.  There is at most
 *              one warning after each success.
 *   exclusion  Two commands never run at once.
 */
#include "settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "cron.h"
#include "faults.h"
#include "line.h"
#include "process.h"
#include "rules.h"
#include "system.h"

#define HOSTS 3
#define LINES 2
#define PERIODS 100
#define MINUTE (60 * SECOND)
#define DAY (1440 * MINUTE)
#define SKIPPED 9 /* the exit status */

/* Where rlock finds a zone. */
enum place { NOWHERE, RIGHT, WRONG };

enum change { ONE_LINE, TWO_LINES, EDITED, FROM_DURATION };

enum starter { SCHEDULER, BY_HAND, BY_FORCE };

static struct setting {
	const char *name;
	enum place host, tz, cron_tz;
	enum change change;
	enum starter repairs; /* SCHEDULER: there are none */
	int64_t due, dropped, repeated, warnings;
} settings[] = {
	{ "plain", .host = RIGHT },
	{ "supercronic with TZ", .host = WRONG, .tz = RIGHT },
	{ "Debian's cron with CRON_TZ", .host = RIGHT, .cron_tz = WRONG },
	{ "two schedules on one key", .host = RIGHT, .change = TWO_LINES },
	{ "the schedule is edited", .host = RIGHT, .change = EDITED },
	{ "cronie with CRON_TZ", .host = WRONG, .cron_tz = RIGHT },
	{ "Debian's cron with TZ", .host = RIGHT, .tz = WRONG },
	{ "a zone that rlock is not told", .host = WRONG },
	{ "hosts move from a duration", .host = RIGHT, .change = FROM_DURATION },
	{ "a repair from another zone", .host = RIGHT, .repairs = BY_HAND },
	{ "the same with --force", .host = RIGHT, .repairs = BY_FORCE },
};

#define SETTINGS (sizeof(settings) / sizeof(settings[0]))

/* A line of the crontab.  Its times are numbered from the first one of the round. */
static struct entry {
	struct crontab *crontab;
	int first;
	struct {
		bool started, ran, succeeded, repaired;
		bool fails; /* on all hosts, but not in a repair */
	} times[PERIODS];
	bool has_warned;  /* since the last success */
	bool is_repaired; /* the last success is a repair */
} entries[LINES];

static struct actor {
	struct line line;
	struct entry *entry;
	int time;
	bool is_late, is_repair;
} actors[PROCESSES_MAX];

static struct setting *setting;
static int zone, wrong_zone;
static int64_t began_at, ends_at, edited_at[HOSTS]; /* by the server's clock */

static int64_t
time_of(const struct entry *e, int time)
{
	return e->crontab->times[zone][e->first + time];
}

static bool
is_zone_untold(void)
{
	return setting->host != RIGHT && setting->tz != RIGHT && setting->cron_tz != RIGHT;
}

static bool
has_wrong_zone(void)
{
	return setting->host == WRONG || setting->tz == WRONG || setting->cron_tz == WRONG;
}

/* --- the rules ------------------------------------------------------------- */

static void
note_success(const struct actor *a)
{
	if (a->is_repair)
		a->entry->times[a->time].repaired = true;
	else
		a->entry->times[a->time].succeeded = true;
	a->entry->is_repaired = a->is_repair;
	a->entry->has_warned = false;
}

static void
on_command(struct process *p, bool begins)
{
	struct actor *a = &actors[p->id];
	int i;

	if (!begins) {
		if (p->task.status == 0)
			note_success(a);
		return;
	}
	rules_count_acquisition();
	for (i = 0; i < processes_used; i++)
		if (processes[i].task.running && i != p->id)
			break_rule(0, "exclusion", "rlock %d runs next to rlock %d", p->id, i);
	if (a->is_repair)
		return;
	setting->repeated += a->entry->times[a->time].succeeded;
	if (a->entry->times[a->time].succeeded &&
	    !(a->is_late && (has_wrong_zone() || a->entry->is_repaired) &&
		admitted(REPEAT_WRONG_ZONE, p->run)))
		break_rule(0, "twice", "rlock %d runs the job again", p->id);
	a->entry->times[a->time].ran = true;
}

static void
judge_skip(const struct process *p, const struct actor *a)
{
	bool is_done =
	    a->is_repair || a->entry->times[a->time].succeeded || a->entry->times[a->time].repaired;
	bool may_be_dropped = is_zone_untold() || (a->is_late && a->entry->is_repaired);
	bool is_warned = a->entry->has_warned || p->has_warned_of_skip;

	if (!is_done && !(may_be_dropped && is_warned))
		break_rule(0, "dropped", "rlock %d is skipped%s, and its time has no success",
		    p->id, is_warned ? "" : " in silence");
	if (p->has_warned_of_skip && a->entry->has_warned)
		break_rule(0, "warning", "rlock %d repeats a warning", p->id);
	if (p->has_warned_of_skip && !a->is_late && !is_zone_untold())
		break_rule(0, "warning", "rlock %d is on time, and warns", p->id);
	a->entry->has_warned = is_warned;
	setting->warnings += p->has_warned_of_skip;
}

static void
run_job(struct process *p)
{
	int status;

	p->has_warned_of_skip = false;
	status = worker_run(&actors[p->id].line.config);
	trace(p->id, "exits with %d", status);
	p->run->ended = true;
	if (p->task.began_at != 0)
		return;
	if (status == SKIPPED)
		judge_skip(p, &actors[p->id]);
	else
		break_rule(0, "dropped", "rlock %d exits with %d", p->id, status);
}

/* --- the schedulers -------------------------------------------------------- */

static void
set_variable(const char *name, enum place which)
{
	if (which == NOWHERE)
		unsetenv(name);
	else
		setenv(name, cron_zones[which == RIGHT ? zone : wrong_zone], 1);
}

static void
on_cut(const struct event *e)
{
	faults_strike("cut", e->object);
}

static void
start_run(struct entry *entry, int host, int time, enum starter starter)
{
	struct process *p = processes;
	struct actor *a;

	while (p->alive)
		p++;
	a = &actors[p->id];
	a->entry = entry;
	a->time = time;
	a->is_repair = starter != SCHEDULER;
	a->is_late = a->is_repair || began_at + world_now - time_of(entry, time) > MINUTE;
	entry->times[time].started |= !a->is_repair;
	(void)run_new(p, 0, 'x');
	p->host = a->is_repair ? HOSTS : host;
	p->on_command = on_command;
	p->run->ttl_us = rules_longest_ttl_us(30 * SECOND);
	p->run->length_us = between(0, 2 * SECOND);
	p->run->status = one_in(6) || (entry->times[time].fails && !a->is_repair) ? 1 << 8 : 0;
	set_variable("TZ", setting->tz);
	set_variable("CRON_TZ", setting->cron_tz);
	system_set_host_zone(cron_zones[setting->host == RIGHT && !a->is_repair ? zone :
										  wrong_zone]);
	line_begin(&a->line);
	line_add(&a->line, "-kA");
	line_add(&a->line, "-w6h");
	line_add(&a->line, "-t%lld", (long long)(p->run->ttl_us / SECOND));
	line_add(&a->line, "--attempts=1000");
	line_add(&a->line, "--once-exit-code=%d", SKIPPED);
	line_add(&a->line, "--every=%s",
	    setting->change == FROM_DURATION && time_of(entry, time) < edited_at[host] ?
		"1d" :
		entry->crontab->expression);
	line_add(&a->line, "-uredis://127.0.0.1");
	if (starter == BY_FORCE)
		line_add(&a->line, "--force");
	trace(p->id, "starts%s with %s, for its time %d",
	    a->is_repair   ? " by hand" :
		a->is_late ? " late" :
			     "",
	    a->line.words[6], time);
	line_add(&a->line, "true");
	line_read(&a->line);
	process_start(p, run_job);
	if (one_in(10))
		event_at(world_now + pick(1000), on_cut, p, 0);
}

static void
on_start(const struct event *e)
{
	struct entry *entry = &entries[e->number % LINES];
	int host = (int)(e->number / LINES % HOSTS), time = (int)(e->number / LINES / HOSTS);

	start_run(entry, host, time, SCHEDULER);
}

static void
plan_starts(int line, int host)
{
	struct entry *e = &entries[line];
	int64_t at, late;
	int time;

	for (time = 0; (at = time_of(e, time)) < ends_at; time++) {
		if (setting->change == EDITED && (at >= edited_at[host]) != line)
			continue;
		late = one_in(2) ? (1 + pick(2)) * 5 * MINUTE : 0;
		if (at + late >= time_of(e, time + 1))
			late = 0;
		event_at(at + late + between(0, SECOND) - began_at, on_start, NULL,
		    (time * HOSTS + host) * LINES + line);
	}
}

static void
on_repair(const struct event *e)
{
	start_run(entries, 0, (int)e->number, setting->repairs);
}

/* Without --force, rlock cannot tell a repair at this time from the start by a scheduler. */
static bool
seems_scheduled(struct crontab *c, int64_t at)
{
	int period = cron_period(c, wrong_zone, at + 2 * MINUTE);

	return at - c->times[wrong_zone][period] < 4 * MINUTE;
}

static void
plan_repairs(void)
{
	int64_t at;
	int time;

	for (time = 0; time_of(entries, time) < ends_at; time++) {
		entries->times[time].fails = one_in(2);
		at = between(time_of(entries, time) + MINUTE,
		    time_of(entries, time + 1) - 2 * MINUTE);
		if (one_in(2) &&
		    (setting->repairs == BY_FORCE || !seems_scheduled(entries->crontab, at)))
			event_at(at - began_at, on_repair, NULL, time);
	}
}

/* --- rounds ---------------------------------------------------------------- */

static void
choose_crontabs(int lines)
{
	static const int64_t changes[] = { 1805018400, 1806195600, 1824944400, 1825578000 };
	struct entry *e;

	memset(entries, 0, sizeof(entries));
	entries[0].crontab =
	    setting->change == FROM_DURATION ? cron_daily(one_in(2)) : cron_any(pick(CRON_ALL));
	do
		entries[1].crontab = cron_any(pick(CRON_ALL));
	while (entries[1].crontab->matches == entries[0].crontab->matches);
	began_at = changes[pick(4)] * SECOND - between(0, one_in(2) ? 5 * DAY : DAY / 4);
	ends_at = began_at + 9 * DAY;
	for (e = entries; e < entries + lines; e++) {
		e->first = cron_period(e->crontab, zone, began_at) + 1;
		if (e->first + PERIODS < e->crontab->counts[zone])
			ends_at = MIN(ends_at, time_of(e, PERIODS - 1));
	}
}

static void
count_times(void)
{
	const struct entry *e;
	int time;

	for (e = entries; e < entries + LINES; e++)
		for (time = 0; time < PERIODS; time++) {
			setting->due += e->times[time].started;
			setting->dropped += e->times[time].started && !e->times[time].ran;
		}
}

bool
settings_play_round(uint64_t seed)
{
	int line, lines, host;

	world_begin(seed);
	processes_reset();
	servers_reset(1);
	rules_begin(seed, RULES_OF_CALLER);
	servers[0].redis.after_script = NULL;
	faults_begin(0, NEVER);
	setting = &settings[seed % SETTINGS];
	lines = setting->change == TWO_LINES || setting->change == EDITED ? 2 : 1;
	zone = pick(CRON_ZONES);
	wrong_zone = (zone + 1 + pick(CRON_ZONES - 1)) % CRON_ZONES;
	choose_crontabs(lines);
	(void)server_data(&servers[0]);
	servers[0].clock_offset_us = began_at - servers[0].redis.now_us;
	system_wall_offset_us = began_at;
	trace(TRACE_FAULT,
	    "%s: the scheduler's zone is %s, the other one %s, from %lld s after 1970",
	    setting->name, cron_zones[zone], cron_zones[wrong_zone],
	    (long long)(began_at / SECOND));
	for (host = 0; host < HOSTS; host++) {
		edited_at[host] = between(began_at, ends_at);
		for (line = 0; line < lines; line++)
			plan_starts(line, host);
	}
	if (setting->repairs != SCHEDULER)
		plan_repairs();
	while (rules_broken_lock() == -1 && world_step())
		;
	if (rules_broken_lock() == -1)
		rules_end();
	count_times();
	for (host = 0; host < processes_used; host++)
		memory_free_all(&processes[host]);
	return rules_broken_lock() == -1;
}

void
settings_print(void)
{
	const struct setting *s;

	printf("%-32s %9s %9s %9s %9s\n", "setting", "due", "dropped", "repeated", "warnings");
	for (s = settings; s < settings + SETTINGS; s++)
		printf("%-32s %9lld %9lld %9lld %9lld\n", s->name, (long long)s->due,
		    (long long)s->dropped, (long long)s->repeated, (long long)s->warnings);
}
