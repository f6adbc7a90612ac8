/* SPDX-License-Identifier: MIT */
#include "process/shared_group.h"

#include <signal.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "util/process_table.h"
#include "util/signals.h"
#include "util/system.h"
#include "process/descendants.h"

/* A process in uninterruptible sleep (state D) may be forking, so rlock waits for it, but only for
 * this long: a parent in vfork(2) never leaves that state if its child is paused. */
#define VFORK_MS 100

/* Returns the members of `group` that descend from this process, parents first.  The worker of a
 * nested run is not in the group, so the search does not reach that run's command, which the nested
 * run signals itself.  The nested run's listener is left out, or that run would assume that its
 * command got the signal, too. */
static struct process_table
find_in_group(pid_t group)
{
	struct process_table all = process_table_read_group(group), found = { .count = 0 };
	pid_t parent = getpid();
	size_t next = 0;

	while (parent != 0) {
		for (size_t i = 0; i < all.count; i++) {
			const struct process *p = &all.processes[i];
			if (p->parent == parent && !process_is_named(p, PROCESS_LISTENER_NAME))
				(void)process_table_append(&found, *p);
		}
		parent = next < found.count ? found.processes[next++].pid : 0;
	}
	process_table_free(&all);
	return found;
}

/* Pause the members of `group` that descend from this process, and return them.  A member that was
 * forking during a search has a child that only the next search finds.  So go on until two searches
 * in a row find nothing to pause, or until the time `until`. */
static struct process_table
pause_in_group(pid_t group, struct descendants_paused *paused, int64_t until)
{
	const struct timespec pause = { .tv_nsec = 500000 };
	int64_t vfork_until = system_now_plus(VFORK_MS);
	int quiet = 0;

	if (system_now() < until)
		descendants_pause_listed(paused, group);

	struct process_table t = find_in_group(group);
	while (system_now() < until) {
		quiet++;
		for (size_t i = 0; i < t.count; i++) {
			const struct process *p = &t.processes[i];
			bool may_fork = system_now() < vfork_until ? p->is_active : p->is_runnable;
			if ((may_fork || !descendants_has_paused(paused, p->pid)) &&
			    descendants_pause_one(paused, p))
				quiet = 0;
		}
		if (quiet == 2)
			break;

		nanosleep(&pause, NULL);
		process_table_free(&t);
		t = find_in_group(group);
	}
	return t;
}

void
shared_group_signal(pid_t group, int signal, int64_t until)
{
	struct descendants_paused paused = { 0 };

	/* Reading all of /proc is slow while the command keeps the CPUs busy, so first pause the
	 * processes that the kernel's lists of children show. */
	if (signal == SIGSTOP)
		descendants_pause_listed(NULL, group);

	struct process_table t =
	    pause_in_group(group, &paused, signals_asks_to_end(signal) ? until : 0);
	if (!process_table_is_available())
		(void)descendants_signal_children(signal, -1);

	/* Signal parents first, because a script whose child died first would run its next line.
	 * But send SIGCONT to children first, because a parent that is resumed first would notice
	 * that its child is suspended. */
	for (size_t i = 0; i < t.count; i++)
		kill(t.processes[signal == SIGCONT ? t.count - 1 - i : i].pid, signal);

	descendants_resume(&paused);
	free(paused.pids);
	process_table_free(&t);
}
