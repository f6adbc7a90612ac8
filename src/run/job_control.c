/* SPDX-License-Identifier: MIT */
/*
 * job_control: suspends the shell job that contains rlock, for example after
 * Ctrl-Z, and pauses the command.  When the job is resumed, rlock first renews the lock,
 * and then resumes the command.
 *
 * This code runs in the worker, a child of the process that the user has started.  That parent, the
 * front, passes signals on, and kills the command if the worker dies or hangs.
 */
#include "run/worker_private.h"

#include <signal.h>

#include "util/system.h"
#include "output/messages.h"

/* A command may catch SIGTSTP and then suspend itself with another signal.  If it is suspended
 * within this time after rlock got SIGTSTP, rlock assumes that SIGTSTP was the cause. */
#define TSTP_MS 2000

/* Nobody renews the lock while the shell job that contains rlock is suspended.  So every
 * process of the command has to be paused, even if it ignores SIGTSTP. */
void
worker_suspend_job(struct worker *w, int signal, bool had_terminal)
{
	w->tstp_at = 0;
	w->state = WORKER_PAUSED;
	w->suspended_by = signal;
	w->lend_again = had_terminal;
	command_pause(&w->command);
	locks_suspend_renewals(w->locks);
	front_set_kill_time(w->front, TIME_NEVER);
	/* Ctrl-Z suspends the process group that has the terminal.  If this was the shell job that
	 * contains rlock, its other processes are already suspended, so the front suspends only
	 * itself.  Otherwise the front has to suspend the whole job. */
	front_ask_to_suspend(w->front, signal,
	    had_terminal || signal != SIGTSTP);
}

void
worker_resume_command(struct worker *w)
{
	worker_set_front_kill_time(w);
	loop_timer_clear(w->loop, &w->pause_timer);
	w->state = w->asked_to_end_at != 0 ? WORKER_STOPPING : WORKER_RUNNING;
	if (!w->lend_again || !command_resume_with_terminal(&w->command))
		command_resume(&w->command);
	w->lend_again = false;
}

/* The shell job was resumed, or could not be suspended at all.  Start renewing the locks again. */
void
worker_end_suspension(struct worker *w, bool could_suspend)
{
	int signal = w->suspended_by;

	w->suspended_by = 0;
	if (w->state != WORKER_PAUSED || signal == 0)
		return;
	if (!could_suspend && signal != SIGTSTP) {
		/* SIGTTIN or SIGTTOU has suspended the command, so it needs the terminal.  But the
		 * job could not be suspended, which means that no shell controls it and can bring
		 * it to the foreground.  Do not resume the command: it would only be suspended
		 * again. */
		message_command_needs_terminal(&w->cfg->log);
		command_stop_repeating_pause(&w->command);
		w->state = WORKER_RUNNING;
		worker_set_front_kill_time(w);
	}
	locks_resume_renewals(w->locks);
	/* Normally the next successful renewal resumes the command.  But if the command went on
	 * after the lock was lost (--on-lost warn), there is no renewal, so resume it here. */
	if (w->state == WORKER_PAUSED && w->outcome->went_on_after_loss)
		worker_resume_command(w);
}

/* A signal has suspended the command.  If the command needs the terminal, try to give it the
 * terminal and resume it.  If that fails, or after Ctrl-Z, suspend the whole shell job, too. */
void
worker_handle_command_suspended(struct worker *w)
{
	int signal = w->command.suspended_by;
	/* The command needs the terminal if it was suspended by SIGTTIN or SIGTTOU.  Under su(1),
	 * these signals suspend the child of su, and su then sends SIGSTOP to itself.  So SIGSTOP
	 * counts, too, if a descendant is suspended. */
	bool wants_terminal = signal == SIGTTIN || signal == SIGTTOU ||
	    (signal == SIGSTOP && descendants_any_is_suspended(w->command.pid));
	bool had_terminal = terminal_take_back(&w->command.terminal);

	if (wants_terminal && command_resume_with_terminal(&w->command))
		return;
	if (w->state != WORKER_RUNNING)
		return;
	if (wants_terminal && signal != SIGSTOP)
		worker_suspend_job(w, signal, false);
	else if (signal == SIGTSTP ||
	    (w->tstp_at != 0 && system_now() - w->tstp_at < TSTP_MS))
		worker_suspend_job(w, SIGTSTP, had_terminal);
	/* Otherwise only the command got SIGSTOP, and rlock leaves it suspended.  Somebody has
	 * sent that signal, or su(1) has suspended itself while rlock is in the background. */
}
