/* SPDX-License-Identifier: MIT */
#include "section/members.h"

#include <errno.h>
#include <signal.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "util/system.h"
#include "section/pid_range.h"

/* How long one call of members_signal waits for members to unblock the signal.  If a script blocks
 * it for longer, a child that it forks at that moment escapes unless it keeps the descriptor. */
#define BLOCKED_MAX_MS 100

/* The same wait for members that block SIGCHLD, too, as bash and glibc 2.41 do while they fork.  On
 * a busy host, they may wait long for a processor.  Waiting as long for every busy member would
 * delay the signal to the next ones. */
#define FORKING_MAX_MS 1000

/* --- finding members ------------------------------------------------------ */

bool
members_have(const struct members *m, pid_t pid)
{
	return process_table_has(&m->table, pid);
}

/* Skip rlock's own processes, which are descendants of the script if the script adopts orphans. */
static void
add_if_new(struct members *m, pid_t pid)
{
	if (pid == m->front || pid == getpid() || members_have(m, pid))
		return;

	struct process p = process_read(pid);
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

	process_table_append_children(&children, parent);
	for (size_t i = 0; i < children.count; i++)
		add_if_new(m, children.processes[i].pid);
	process_table_free(&children);
}

static void
add_descendants_from_all_processes(struct members *m)
{
	struct process_table all = process_table_read();

	for (size_t i = 0; i < all.count; i++)
		all.processes[i].chosen = members_have(m, all.processes[i].pid);
	process_table_choose_descendants(&all);

	for (size_t i = 0; i < all.count; i++)
		if (all.processes[i].chosen)
			add_if_new(m, all.processes[i].pid);
	process_table_free(&all);
}

size_t
members_update(struct members *m)
{
	struct process_table *t = &m->table;
	size_t kept = 0;

	/* If rlock is out of descriptors, it cannot read /proc, and all members would seem dead. */
	if (t->count == 0 || process_read(getpid()).state == PROCESS_ENDED)
		return t->count;

	for (size_t i = 0; i < t->count; i++) {
		struct process p = process_read(t->processes[i].pid);
		if (p.state != PROCESS_ENDED && p.started == t->processes[i].started)
			t->processes[kept++] = p;
	}
	t->count = kept;

	if (process_table_can_list_children())
		for (size_t i = 0; i < t->count; i++)
			add_children(m, t->processes[i].pid);
	else
		add_descendants_from_all_processes(m);
	return t->count;
}

/* --- pausing members ------------------------------------------------------ */

int
members_pause(struct members *m, struct descendants_paused *paused)
{
	size_t count = members_update(m);
	int running = 0;

	for (size_t i = 0; i < count; i++)
		running += descendants_pause_one(paused, &m->table.processes[i]);
	return running;
}

void
members_resume(const struct members *m)
{
	for (size_t i = 0; i < m->table.count; i++)
		kill(m->table.processes[i].pid, SIGCONT);
}

/* --- signaling members ---------------------------------------------------- */

/* The process whose new children rlock takes for orphans of the members. */
struct adopter {
	pid_t pid; /* -1 if no process is to be taken for an orphan */
	/* The adopter's child from which the script descends, if the adopter may start its next
	 * command once that child has ended; otherwise 0. */
	pid_t awaited;
	uint64_t since; /* in ticks; a child that started earlier is not new */
};

static const struct adopter NO_ADOPTER = { .pid = -1 };

/*
 * The front is an orphan, so its parent adopts the script's orphans, too.
 *
 * An adopter in the script's session may be a shell, such as process 1 of a container that runs
 * "job.sh || alert".  The script's death makes it start a child, which looks like an orphan.  So
 * the new children of such an adopter count only while the child that it waits for is alive.
 */
static struct adopter
find_adopter(const struct members *m, uint64_t since)
{
	const struct process *script = m->table.processes;
	struct adopter a = { .pid = getppid(), .since = since };

	if (a.pid == m->front)
		a.pid = process_read(m->front).parent;
	if (m->table.count == 0 || process_read(a.pid).session != script->session)
		return a;

	struct process_table ancestors = process_table_read_ancestors(script->parent);
	for (size_t i = 0; i < ancestors.count; i++)
		if (ancestors.processes[i].parent == a.pid)
			a.awaited = ancestors.processes[i].pid;
	process_table_free(&ancestors);
	return a.awaited != 0 ? a : NO_ADOPTER;
}

static bool
has_adopted(struct adopter a, const struct process *p)
{
	return p->parent == a.pid && p->started >= a.since &&
	    (a.awaited == 0 || process_read(a.awaited).state != PROCESS_ENDED);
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
 * Add the children that the member at `index` forked after rlock had listed its children.  If the
 * signal has killed the member, /proc no longer links them to it, so try each process ID in (from,
 * to].  A child of `adopter` in the member's session counts as the member's orphan.
 * Returns the last ID in the range that is in use, or `from`.
 */
static pid_t
add_last_children(struct members *m, size_t index, pid_t from, pid_t to, struct adopter adopter)
{
	pid_t session = m->table.processes[index].session, last = from, pid;
	struct pid_range range = { from, to };

	while ((pid = pid_range_next(&range)) != 0) {
		struct process p = process_read(pid);
		if (p.state == PROCESS_ENDED)
			continue;

		last = pid;
		bool is_orphan = p.session == session && has_adopted(adopter, &p);
		if (!p.is_thread && (has_parent_from(m, index, &p) || is_orphan))
			add_if_new(m, p.pid);
	}
	return last;
}

/* bash blocks SIGTERM while it forks, so it can start one more child after the
 * signal was sent.  That child would outlive the section. */
static void
wait_while_blocked(pid_t pid, int signal, int64_t since, int64_t fork_wait_until)
{
	const struct timespec pause = { .tv_nsec = 200000 };
	struct process p = process_read(pid);

	while (p.is_active && process_blocks(&p, signal)) {
		int64_t max_ms = process_blocks(&p, SIGCHLD) ? FORKING_MAX_MS : BLOCKED_MAX_MS;
		if (system_now() >= MIN(since + max_ms, fork_wait_until))
			return;
		nanosleep(&pause, NULL);
		p = process_read(pid);
	}
}

struct descendants_count
members_signal(struct members *m, int signal, int64_t fork_wait_until)
{
	uint64_t began = process_ticks_now();
	pid_t from = process_newest_pid();
	struct descendants_count count = { 0 };

	(void)members_update(m);
	struct adopter adopter = find_adopter(m, began);
	int64_t since = system_now();

	for (size_t i = 0; i < m->table.count; i++) {
		pid_t pid = m->table.processes[i].pid;
		bool has_trap = process_catches(&m->table.processes[i], signal);
		add_children(m, pid);

		/* A new orphan may belong to an unrelated program.  To avoid signaling it, first add
		 * the processes whose parent is a member.  A later orphan counts only if this member
		 * could have forked it: the member is the first one, or is not asleep. */
		from = add_last_children(m, i, from, process_newest_pid(), NO_ADOPTER);
		bool may_fork = i == 0 || process_read(pid).is_active;
		pid_t before = process_newest_pid();

		count.found++;
		if (kill(pid, signal) == -1 && errno == EPERM)
			count.denied++;
		else if (may_fork && !has_trap)
			wait_while_blocked(pid, signal, since, fork_wait_until);

		/* Cleanup commands that a trap starts must not get the signal.  Once a trap runs,
		 * any new orphan may be such a command. */
		pid_t to = has_trap ? before : process_newest_pid();
		(void)add_last_children(m, i, from, to, may_fork ? adopter : NO_ADOPTER);
		if (has_trap)
			adopter = NO_ADOPTER;
		from = before;
	}
	return count;
}
