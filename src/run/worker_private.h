/* SPDX-License-Identifier: MIT */
/*
 * worker_private: the state of the worker, and functions that stop, pause and resume the command.
 * Only worker.c, on_signal.c, on_lost.c and job_control.c may include this header.
 *
 * This code runs in the worker, a child of the process that the user has started.  That parent, the
 * front, passes signals on, and kills the command if the worker dies or hangs.
 */
#ifndef RLOCK_WORKER_PRIVATE_H
#define RLOCK_WORKER_PRIVATE_H

#include "run/locks.h"
#include "run/worker.h"

enum worker_state {
	WORKER_WAITING,		/* the command was not started: run/locks waits for the locks */
	WORKER_RUNNING,		/* the command runs */
	WORKER_PAUSED,		/* Ctrl-Z or --on-lost pause has paused the command.  It resumes
				   only after the lock has been renewed */
	WORKER_STOPPING,	/* rlock has killed the command, or will do so if
				   it does not end in time.  Ctrl-C alone does not
				   lead to this state */
	WORKER_RELEASING	/* the command has ended, or will not start, and
				   the locks are being released */
};

struct worker {
	const struct config	*cfg;
	struct front		*front;
	const struct command_start *start;
	struct outcome		*outcome;
	struct loop		*loop;
	struct locks		*locks;
	struct command		 command;
	enum worker_state	 state;
	struct loop_timer	 max_run_timer;	/* stops the command after --max-run */
	/* for --on-lost pause: kills the paused command if no renewal succeeds in time */
	struct loop_timer	 pause_timer;
	int64_t			 acquired_at;	/* when the locks were acquired */
	/* If the release finds the lock lost, do not report that: the user knows already, or the
	 * command never ran without the lock, since it did not start or was killed while paused. */
	bool			 skip_loss_message;
	int64_t			 tstp_at;	/* when rlock got SIGTSTP, or 0 */
	int64_t			 asked_to_end_at;	/* when rlock first got SIGTERM or SIGINT
							   from a process (not from Ctrl-C); 0 if it
							   never did */

	/* These fields are used while rlock's shell job is suspended, for example by Ctrl-Z. */
	int			 suspended_by;	/* the signal, or 0 if not suspended */
	/* The command was in the foreground of the terminal: put it there again on resuming. */
	bool			 lend_again;
};

/* Returns the current time plus --kill-after.  A command that is asked to end now gets SIGKILL at
 * that time. */
int64_t worker_grace_ends_at(const struct worker *w);

/* Tell the front (the parent process) when to kill the command if this process hangs.  Call this
 * whenever the end of the lease changes.  It does nothing with --on-lost warn. */
void worker_set_front_kill_time(struct worker *w);

/* Send the command the signal chosen with --signal, and kill it at kill_at if it has not ended by
 * then.  `why` is the reason that the log gives. */
void worker_stop_command(struct worker *w, const struct log *log,
    const char *why, int64_t kill_at);
void worker_kill_command(struct worker *w);

/* React to a signal that rlock got.  from_process is true if a process has sent the signal, and
 * false if the kernel has, for example because of Ctrl-C. */
void worker_handle_signal(struct worker *w, int signal, bool from_process);

/* Report that the lock is lost or in doubt, and stop the command, except with --on-lost warn.
 * `certain` is true if the server has said that the lock is lost, and false if no renewal has
 * succeeded in time. */
void worker_handle_loss(struct worker *w, bool certain);

/* React when a lock is renewed, in doubt or lost, for example by stopping the command.  arg is the
 * worker. */
void worker_on_lease_event(void *arg, enum lease_event event);

/* Call this when rlock's suspended shell job was resumed, or could not be suspended (could_suspend
 * is false).  rlock does not renew the locks during a suspension, and now starts again.  The
 * command normally stays paused until a renewal succeeds. */
void worker_end_suspension(struct worker *w, bool could_suspend);

/* A signal has suspended the command.  If the command needs the terminal, try to resume it in the
 * foreground.  If that fails, or after Ctrl-Z, suspend rlock's shell job, too.  SIGSTOP alone does
 * not suspend the job. */
void worker_handle_command_suspended(struct worker *w);

/* For Ctrl-Z and the like: pause the command, stop renewing, and suspend the shell job that
 * contains rlock with `signal`.  If had_terminal is set, the command was in the foreground of the
 * terminal, and gets the terminal back when it is resumed. */
void worker_suspend_job(struct worker *w, int signal, bool had_terminal);

/* Resume the paused command: the lock was renewed, or --on-lost warn lets the command run
 * without it. */
void worker_resume_command(struct worker *w);

#endif
