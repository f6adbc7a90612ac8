/* SPDX-License-Identifier: MIT */
#include "process/members.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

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

size_t
members_update(struct members *m)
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
	return t->count;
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

void
members_resume(const struct members *m)
{
	size_t i;

	for (i = 0; i < m->table.count; i++)
		kill(m->table.processes[i].pid, SIGCONT);
}

/* --- signaling them ------------------------------------------------------- */

/* The front is an orphan, so its parent adopts the script's orphans, too. */
static pid_t
find_adopter(const struct members *m)
{
	return getppid() == m->front ? process_read(m->front).parent :
				       getppid();
}

/* Has p been started by the member at `index`, or by one after it? */
static bool
has_parent_from(const struct members *m, size_t index, const struct process *p)
{
	for (; index < m->table.count; index++)
		if (m->table.processes[index].pid == p->parent)
			return true;
	return false;
}

/*
 * The member at `index` has just got the signal, and may have forked after rlock
 * had read its children.  If it has died since, no list shows that child.  But
 * the child's ID is in (from, to], and it is an orphan in the member's session.
 * `adopter` is the parent of such orphans, or -1 if they are not to be added.
 */
static void
add_last_children(struct members *m, size_t index, pid_t from, pid_t to,
    pid_t adopter)
{
	pid_t session = m->table.processes[index].session;
	struct process p;

	while (from > 0 && from < to) {
		p = process_read(++from);
		if (p.state != PROCESS_ENDED && !p.is_thread &&
		    (has_parent_from(m, index, &p) ||
			(p.parent == adopter && p.session == session)))
			add_if_new(m, p.pid);
	}
}

struct descendants_count
members_signal(struct members *m, int signal)
{
	pid_t pid, from = process_newest_pid(), before,
		   adopter = find_adopter(m);
	struct descendants_count count = { 0 };
	bool has_trap;
	size_t i;

	(void)members_update(m);
	for (i = 0; i < m->table.count; i++, from = before) {
		pid = m->table.processes[i].pid;
		has_trap = process_catches(&m->table.processes[i], signal);
		add_children(m, pid);
		before = process_newest_pid();
		count.children++;
		if (kill(pid, signal) == -1 && errno == EPERM)
			count.refused++;
		/* What a trap starts must not get the signal.  Once a trap runs,
		 * any new orphan may be one of those. */
		add_last_children(m, i, from,
		    has_trap ? before : process_newest_pid(), adopter);
		if (has_trap)
			adopter = -1;
	}
	return count;
}
