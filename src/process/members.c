/* SPDX-License-Identifier: MIT */
#include "process/members.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "util/parse.h"
#include "util/system.h"

#define WATCH_MS 10
#define STOP_WAIT_MS 30 /* how long it may take until SIGSTOP takes effect */
#define ROUNDS_MAX 200
#define ROUND_PAUSE_NS 200000

/* --- finding them --------------------------------------------------------- */

bool
members_have(const struct members *m, pid_t pid)
{
	return process_table_has(&m->table, pid);
}

/* If the script adopts orphans, rlock descends from it, too. */
static void
add_if_new(struct members *m, pid_t pid)
{
	struct process p;

	if (pid == m->front || pid == getpid() || members_have(m, pid))
		return;
	p = process_read(pid);
	if (p.state != PROCESS_ENDED)
		(void)process_table_append(&m->table, p);
}

void
members_add(struct members *m, const struct process *p)
{
	if (process_read(p->pid).started == p->started)
		add_if_new(m, p->pid);
}

void
members_remove(struct members *m, pid_t pid)
{
	size_t i, kept = 0;

	for (i = 0; i < m->table.count; i++)
		if (m->table.processes[i].pid != pid)
			m->table.processes[kept++] = m->table.processes[i];
	m->table.count = kept;
}

static void
add_children(struct members *m, pid_t parent)
{
	struct process_table children = { .count = 0 };
	size_t i;

	process_table_append_children(&children, parent);
	for (i = 0; i < children.count; i++)
		add_if_new(m, children.processes[i].pid);
	free(children.processes);
}

static void
add_descendants_from_all_processes(struct members *m)
{
	struct process_table all = process_table_read();
	size_t i;

	for (i = 0; i < all.count; i++)
		all.processes[i].chosen = members_have(m, all.processes[i].pid);
	process_table_choose_descendants(&all);
	for (i = 0; i < all.count; i++)
		if (all.processes[i].chosen)
			add_if_new(m, all.processes[i].pid);
	free(all.processes);
}

/* Returns the index of the first new member.  The states are read before the
 * children, so a member that did not run has no child that is missing. */
static size_t
update(struct members *m)
{
	struct process_table *t = &m->table;
	size_t i, kept = 0;
	struct process p;

	/* If no descriptor is free, all would seem to have ended. */
	if (t->count == 0 || process_read(getpid()).state == PROCESS_ENDED)
		return t->count;
	for (i = 0; i < t->count; i++) {
		p = process_read(t->processes[i].pid);
		if (p.state != PROCESS_ENDED &&
		    p.started == t->processes[i].started)
			t->processes[kept++] = p;
	}
	t->count = kept;
	if (process_table_can_list_children())
		for (i = 0; i < t->count; i++)
			add_children(m, t->processes[i].pid);
	else
		add_descendants_from_all_processes(m);
	return kept;
}

size_t
members_update(struct members *m)
{
	(void)update(m);
	return m->table.count;
}

/* --- pausing them --------------------------------------------------------- */

int
members_pause(struct members *m, struct descendants_paused *paused)
{
	size_t i, count = members_update(m);
	int running = 0;

	for (i = 0; i < count; i++)
		running +=
		    descendants_pause_one(paused, &m->table.processes[i]);
	return running;
}

static bool
has_parent_that_reacts_to_pause(const struct members *m,
    const struct process *p)
{
	struct process parent;

	if (p->parent == 0 || members_have(m, p->parent))
		return false;
	/* With hidepid, /proc does not show su. */
	parent = process_read(p->parent);
	return parent.state == PROCESS_ENDED || parent.is_interactive ||
	    parse_is_one_of(parent.name, strlen(parent.name),
		"su sudo runuser script");
}

/* Returns the member that must not be paused, or 0. */
static pid_t
find_watched_member(const struct members *m)
{
	size_t i;

	for (i = 0; i < m->table.count; i++)
		if (has_parent_that_reacts_to_pause(m, &m->table.processes[i]))
			return m->table.processes[i].pid;
	return 0;
}

static void
let_them_run(void)
{
	const struct timespec pause = { .tv_nsec = ROUND_PAUSE_NS };

	nanosleep(&pause, NULL);
}

static bool
stay_as_they_are(struct members *m)
{
	int64_t until = system_now_plus(WATCH_MS);
	size_t first_new;

	do {
		let_them_run();
		first_new = update(m);
	} while (first_new == m->table.count && system_now() < until);
	return first_new == m->table.count;
}

/* Returns whether one of them may still be completing a fork. */
static bool
pause_known_members(struct members *m, pid_t except,
    struct descendants_paused *paused)
{
	const struct process *p;
	bool is_busy = false;
	size_t i;

	for (i = 0; i < m->table.count; i++) {
		p = &m->table.processes[i];
		is_busy |=
		    (p->pid == except || descendants_pause_one(paused, p)) &&
		    !p->is_asleep;
	}
	return is_busy;
}

void
members_hold_still(struct members *m, struct descendants_paused *paused)
{
	pid_t watched = find_watched_member(m);
	bool is_busy, has_grown;
	size_t first_new;
	int64_t until;
	int round;

	/* If the script ends while its children are paused, the kernel may send
	 * them SIGHUP, which cuts their cleanup short. */
	if (watched != 0 && members_update(m) > 0 && stay_as_they_are(m))
		return;
	until = system_now_plus(STOP_WAIT_MS);
	(void)pause_known_members(m, watched, paused);
	for (round = 0; round < ROUNDS_MAX; round++) {
		first_new = update(m);
		has_grown = first_new < m->table.count;
		is_busy = pause_known_members(m, watched, paused);
		if (system_now() < until ? !has_grown && !is_busy :
					   !has_grown || watched != 0)
			return;
		if (is_busy)
			let_them_run();
	}
}

/* --- signaling them ------------------------------------------------------- */

struct descendants_count
members_signal(struct members *m, int signal)
{
	struct descendants_count count = { 0 };
	size_t i;
	pid_t pid;

	for (i = 0; i < m->table.count; i++) {
		pid = m->table.processes[i].pid;
		/* Not after the signal: what a trap starts must not get it. */
		if (m->table.processes[i].state != PROCESS_SUSPENDED)
			add_children(m, pid);
		count.children++;
		if (kill(pid, signal) == -1 && errno == EPERM)
			count.refused++;
	}
	return count;
}
