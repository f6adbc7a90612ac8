/* SPDX-License-Identifier: MIT */
/*
 * worker: runs the command while the lock is held.  It decides what happens to the command when
 * something happens to the lock, and releases the lock when the command has ended.
 */
#ifndef RLOCK_WORKER_H
#define RLOCK_WORKER_H

#include <stdbool.h>

#include "run/locks.h"
#include "util/loop.h"
#include "process/command.h"
#include "options/config.h"
#include "output/exit_status.h"

enum supervise_state {
	SUPERVISE_NOTHING,	/* the command was not started yet */
	SUPERVISE_RUNNING,
	SUPERVISE_PAUSED,	/* Ctrl-Z or --on-lost pause has paused the command.  It resumes
				   only after the lock has been renewed */
	SUPERVISE_STOPPING,	/* rlock has killed the command, or will do so if
				   it does not end in time.  Ctrl-C alone does not
				   lead to this state */
	SUPERVISE_RELEASING	/* the command has ended, or could not be started, and
				   the locks are being released */
};

struct supervise {
	struct loop		*loop;
	const struct config	*cfg;
	struct front		*front;
	struct command		*command;
	struct locks		*locks;
	struct outcome		*outcome;
	enum supervise_state	 state;
	struct loop_timer	 max_run_timer;	/* stops the command after --max-run */
	/* for --on-lost pause: kills the paused command if no renewal succeeds in time */
	struct loop_timer	 pause_timer;
	int64_t			 acquired_at;	/* when the locks were acquired */
	/* If the release finds the lock lost, do not report that: the user knows already, or the
	 * command was killed while it was paused, and so never ran without the lock. */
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

/* All pointers have to outlive s. */
void supervise_init(struct supervise *s, struct loop *loop,
    const struct config *cfg, struct front *front, struct command *command,
    struct outcome *outcome);

/* Start the command.  All locks must be held.  If the command cannot be started, the outcome says
 * why, and this function begins to release the locks. */
void supervise_start(struct supervise *s, struct locks *locks,
    struct command_start *start);

/* Pass a signal that rlock has received on to the command.  After SIGTERM or SIGINT from a
 * process, rlock kills the command if it does not end in time.  from_process is false if the
 * kernel has sent the signal, for example because of Ctrl-C. */
void supervise_handle_signal(struct supervise *s, int signal,
    bool from_process);

/* Call this when rlock's suspended shell job was resumed, or could not be suspended (could_suspend
 * is false).  rlock does not renew the locks during a suspension, and now starts again.  The
 * command normally stays paused until a renewal succeeds. */
void supervise_end_suspension(struct supervise *s, bool could_suspend);

/* The front process has died: kill the command, unless it has already ended. */
void supervise_handle_front_death(struct supervise *s);

/* React when a lock is renewed, in doubt, lost or released, for example by stopping the command.
 * Call this only after supervise_start. */
void supervise_handle_lease_event(struct supervise *s, enum lease_event event);

/* React when the command has ended, was suspended or killed, or rlock lacks the permission to
 * signal it.  Pass this handler to command_init, with the struct supervise as arg. */
void supervise_on_command_event(void *arg, enum command_event event);

#endif
