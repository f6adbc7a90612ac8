/* SPDX-License-Identifier: MIT */
/*
 * on_signal: decides what happens when rlock gets a signal, such as SIGTERM.  While the command
 * runs, rlock passes the signal on to it.  Before that, the signal can end the wait for the lock.
 *
 * This code runs in the worker, a child of the process that the user has started.  That parent, the
 * front, receives the signals, and sends them to the worker as messages.
 */
#include "run/worker_private.h"

#include <signal.h>

#include "util/system.h"

/* If a process sends rlock a second SIGTERM or SIGINT, rlock kills the command; Ctrl-C does not
 * count.  Signals within this time count as one, since timeout(1) sends its signal twice: to its
 * child, and to its process group. */
#define SAME_SIGNAL_MS 200

/* A process has sent SIGTERM or SIGINT to rlock, and the command got that signal, too.  Kill the
 * command if it does not end within --kill-after, or if a second signal comes. */
static void
kill_later_or_on_second_signal(struct worker *w, int signal)
{
	int64_t now = system_now();

	if (w->state == WORKER_RUNNING)
		w->state = WORKER_STOPPING;
	if (w->asked_to_end_at == 0) {
		w->asked_to_end_at = now;
		command_kill_later(&w->command, signal,
		    worker_grace_ends_at(w));
	} else if (now - w->asked_to_end_at >= SAME_SIGNAL_MS)
		command_kill(&w->command);
}

/* rlock got a signal: pass it on to the command.  from_process is false if the kernel has sent the
 * signal, for example because of Ctrl-C. */
static void
pass_signal_to_command(struct worker *w, int signal, bool from_process)
{
	if (signal == SIGTSTP) {
		if (w->state != WORKER_RUNNING)
			return; /* the command is paused or ending */
		w->tstp_at = system_now();
		if (w->command.suspended) {
			/* Usually SIGTSTP suspends the command, and when rlock notices that, it
			 * suspends itself, too.  This command is already suspended, so rlock would
			 * notice nothing, and has to suspend itself now. */
			worker_suspend_job(w, SIGTSTP,
			    terminal_take_back(&w->command.terminal));
			return;
		}
	}
	/* If rlock keeps the command paused, after Ctrl-Z or for --on-lost pause, do not pass
	 * SIGCONT on.  The command may go on only after the lock has been renewed. */
	if (signal == SIGCONT && w->state == WORKER_PAUSED)
		return;
	if (command_signal(&w->command, signal))
		w->outcome->interrupted = true;
	if (from_process && (signal == SIGTERM || signal == SIGINT))
		kill_later_or_on_second_signal(w, signal);
}

/* rlock got a signal, which the front has passed on. */
void
worker_handle_signal(struct worker *w, int signal, bool from_process)
{
	switch (w->state) {
	case WORKER_WAITING:
		locks_handle_signal(w->locks, signal);
		break;
	case WORKER_RUNNING:
	case WORKER_PAUSED:
	case WORKER_STOPPING:
		if (system_signal_effect(signal) != SIGNAL_IGNORED)
			pass_signal_to_command(w, signal, from_process);
		break;
	case WORKER_RELEASING:
		if (system_signal_effect(signal) == SIGNAL_TERMINATES)
			locks_stop_waiting_for_release(w->locks);
		break;
	}
}
