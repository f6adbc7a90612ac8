/* SPDX-License-Identifier: MIT */
#include "process/leftovers.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "process/front.h"
#include "process/survivors.h"

void
leftovers_destroy(struct leftovers *l)
{
	process_table_free(&l->children);
}

/* Read which signals the worker's children ignore.  Do that before sending a signal, because a
 * process may begin to ignore it once it has got it. */
static void
read_children(struct process_table *t)
{
	process_table_append_children(t, getpid());
	for (size_t i = 0; i < t->count; i++)
		t->processes[i] = process_read(t->processes[i].pid);
}

void
leftovers_note_signal(struct leftovers *l, int signal, bool includes_group)
{
	if (signal == SIGKILL || signal == SIGSTOP || signal == SIGCONT)
		return;

	if (l->sent_to_others == 0 && process_table_is_available())
		read_children(&l->children);
	l->sent_to_others |= SIGNAL_BIT(signal);
	if (includes_group)
		l->sent_to_group |= SIGNAL_BIT(signal);
}

bool
leftovers_can_change_status(const struct leftovers *l)
{
	return supervisor_is_stopping(l->supervisor) &&
	    !survivors_is_kill_status(l->supervisor->status);
}

static bool
has_ignored(const struct leftovers *l, pid_t child, int signal)
{
	for (size_t i = 0; i < l->children.count; i++)
		if (l->children.processes[i].pid == child)
			return process_ignores(&l->children.processes[i], signal);
	return false;
}

/* Returns the signal of the stop that has ended this child, or 0. */
static int
find_fatal_signal(const struct leftovers *l, pid_t child, bool is_in_group)
{
	uint64_t sent = is_in_group ? l->sent_to_group : l->sent_to_others;
	int signal = l->supervisor->stop_signal;

	if (l->supervisor->killed)
		return SIGKILL;
	return (sent & SIGNAL_BIT(signal)) != 0 && !has_ignored(l, child, signal) ? signal : 0;
}

void
leftovers_note_end(struct leftovers *l, pid_t child, bool is_in_group)
{
	int signal = find_fatal_signal(l, child, is_in_group);

	/* rlock's own background processes do not count.  The front of a section always outlives
	 * its script by a moment, so it would look like a process that the stop has ended. */
	if (signal == 0 || front_is_background_process(child))
		return;

	l->pid = child;
	l->exit_code = WEXITSTATUS(l->supervisor->status);
	l->supervisor->status = signal; /* as waitpid(2) reports a death by that signal */
	supervisor_report(l->supervisor, SUPERVISOR_LEFTOVER_ENDED);
}
