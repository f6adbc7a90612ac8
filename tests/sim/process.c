/* SPDX-License-Identifier: MIT */
/*
 * process: the life of a simulated rlock.
 */
#include "process.h"

#include <string.h>

#include "fiber.h"
#include "network.h"
#include "world.h"

struct process processes[PROCESSES_MAX];
int processes_used;
struct process *current;

void
processes_reset(void)
{
	struct fiber *fiber;
	struct process *p;
	int i;

	processes_used = 0;
	for (i = 0; i < PROCESSES_MAX; i++) {
		p = &processes[i];
		fiber = p->fiber;
		memset(p, 0, sizeof(*p));
		p->fiber = fiber;
		p->id = p->host = i;
	}
}

bool
processes_any_alive(void)
{
	int i;

	for (i = 0; i < processes_used; i++)
		if (processes[i].alive)
			return true;
	return false;
}

/* --- running --------------------------------------------------------------- */

static void
on_wake(const struct event *e)
{
	struct process *p = e->object;

	if (p->generation != e->number || !p->waiting || p->paused_until != 0)
		return;
	current = p;
	fiber_continue(p->fiber);
	current = NULL;
}

void
process_wake(struct process *p)
{
	int late_us = p->late_us > 0 ? pick(p->late_us) : 0;

	if (p->waiting && p->paused_until == 0)
		event_at(world_now + late_us, on_wake, p, p->generation);
}

void
process_wait(void)
{
	current->waiting = true;
	fiber_wait();
	current->waiting = false;
}

static void
on_slept(const struct event *e)
{
	struct process *p = e->object;

	if (p->generation == e->number)
		process_wake(p);
}

void
process_sleep(int64_t us)
{
	int64_t until = world_now + us;

	event_at(until, on_slept, current, current->generation);
	while (world_now < until)
		process_wait();
}

struct start {
	struct process *process;
	void (*main)(struct process *);
};

static void
begin(void *arg)
{
	struct start start = *(struct start *)arg;

	start.main(start.process);
	start.process->alive = false;
	memory_free_all(start.process);
}

void
process_choose_clock(struct process *p, int max_drift_ppm)
{
	p->booted_us = between(1, 100000) * SECOND;
	p->drift_ppm = (int)between(-max_drift_ppm, max_drift_ppm);
}

void
process_start(struct process *p, void (*main)(struct process *))
{
	struct start start = { p, main };

	if (p->fiber == NULL)
		p->fiber = fiber_new();
	p->generation++;
	p->pid = 1000 + (int)(p->generation * PROCESSES_MAX) % 30000 + p->id;
	p->alive = true;
	p->waiting = false;
	p->paused_until = 0;
	p->has_sigchld = false;
	p->message_count = 0;
	memset(p->timers_ms, 0, sizeof(p->timers_ms));
	p->timer_event = NEVER;
	p->task = (struct task) { 0 };
	current = p;
	fiber_start(p->fiber, begin, &start);
	current = NULL;
}

/* --- what can be done to it ------------------------------------------------ */

static void
on_resume(const struct event *e)
{
	struct process *p = e->object;

	if (p->generation != e->number || p->paused_until != e->at)
		return;
	trace(p->id, "continues");
	p->resumed_at = world_now;
	p->paused_until = 0;
	if (p->steady_at < world_now + 5 * MS)
		p->steady_at = world_now + 5 * MS;
	process_wake(p);
}

void
process_pause(struct process *p, int64_t us)
{
	trace(p->id, "is paused for %.3f s", (double)us / 1e6);
	p->paused_until = world_now + us;
	event_at(p->paused_until, on_resume, p, p->generation);
	if (p == current)
		process_wait();
}

void
process_kill(struct process *p, bool silently)
{
	int i;

	trace(p->id, "%s",
	    silently ? "vanishes with its host; the server does not notice" : "is killed");
	p->alive = p->waiting = false;
	for (i = 0; i < CONNECTIONS_MAX; i++)
		if (p->connections[i] != NULL)
			connection_close(p->connections[i], silently);
	worker_killed(p);
	p->on_killed(p);
	memory_free_all(p);
	if (p == current)
		fiber_wait(); /* for ever */
}

/* --- its clock ------------------------------------------------------------- */

int64_t
process_clock_us(const struct process *p)
{
	return p->booted_us + world_now + world_now / 1000 * p->drift_ppm / 1000;
}

int64_t
process_when(const struct process *p, int64_t clock_ms)
{
	int64_t left = clock_ms * MS - process_clock_us(p);

	if (left <= 0)
		return world_now;
	return world_now + left - left / 1000 * p->drift_ppm / 1000;
}
