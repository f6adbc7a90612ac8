/* SPDX-License-Identifier: MIT */
/*
 * supervise: runs the command while the lock is held.  It decides what happens to the command when
 * something happens to the lock, and releases the lock when the command has ended.
 */
#ifndef RLOCK_SUPERVISE_H
#define RLOCK_SUPERVISE_H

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
	struct loop_timer	 max_run_timer;	/* for --max-run */
	/* for --on-lost pause: kills the paused command if no renewal succeeds in time */
	struct loop_timer	 pause_timer;
	int64_t			 acquired_at;	/* when the locks were acquired */
	/* Do not report a lost lock: the user knows already, or the command was killed while it was
	 * paused, and so never ran without the lock. */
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

/* --- what happens to rlock --- */

/* rlock got a signal.  from_process is false if the kernel has sent it, for example because of
 * Ctrl-C. */
void supervise_handle_signal(struct supervise *s, int signal,
    bool from_process);

/* rlock has tried to suspend its shell job, and goes on now: either somebody has resumed the job,
 * or it could not be suspended (could_suspend is false). */
void supervise_end_suspension(struct supervise *s, bool could_suspend);

/* The front process has died: kill the command, unless it has already ended. */
void supervise_kill_after_front_death(struct supervise *s);

/* --- what happens to the lock --- */

void supervise_handle_renewal(struct supervise *s);

/* The lock is in doubt: no renewal has succeeded in time.  With --on-lost pause, this function
 * pauses the command, while supervise_handle_loss would stop it. */
void supervise_handle_doubt(struct supervise *s);

/* The lock is lost, or may be lost, since no renewal has succeeded in time.  `certain` is
 * true if the server has said that the lock is lost. */
void supervise_handle_loss(struct supervise *s, bool certain);

/* The lock is still in doubt, and somebody else may get it soon: this is the last moment to kill
 * the command. */
void supervise_handle_kill_time(struct supervise *s);

/* --- what happens to the command --- */

void supervise_handle_command_end(struct supervise *s);

/* A signal has suspended the command's first process. */
void supervise_handle_command_suspended(struct supervise *s);

#endif
