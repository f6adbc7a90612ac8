/* SPDX-License-Identifier: MIT */
/*
 * job_control: makes the command behave as a part of the shell job that contains rlock.
 *
 *     the job's group                     the command's group
 *     [ script -> front | less ]  worker  [ first process -> children, listener ]
 *
 * The command has a process group of its own, so that "kill 0" spares the caller, and so that "fg"
 * cannot resume it before the lock has been renewed.  But only one group can have the terminal:
 * only that group may read from it, and only that group gets Ctrl-C and Ctrl-Z.
 *
 * Lending.  Many programs skip their prompts or progress bars in the background.  So if the job has
 * the terminal and is idle (process/idle_job), the command gets the terminal from the start.
 * Otherwise it gets it on demand, when the kernel sends its group SIGTTIN or SIGTTOU.  When the
 * kernel sends these signals to the job, for example because of less, the job gets it back.
 *
 * Keys.  While the job has the terminal, the front gets Ctrl-C, and the worker forwards it.  If the
 * caller sends its own SIGINT on, the front drops that copy.  While the terminal is lent, the
 * command gets Ctrl-C directly, and process/listener reports it.  The job then gets the signal when
 * rlock exits.  If the job got it at once, the script might die, and the user's shell would take the
 * terminal in the middle of the command's cleanup.
 *
 * Suspending.  When Ctrl-Z suspends the first process, the worker pauses all the others, and stops
 * renewing the lock.  The front then suspends the job, so that the shell prompts again.  After "fg"
 * or "bg", the command stays paused until the lock has been renewed.
 *
 *     from                  event                                      to
 *     INACTIVE              the command starts                         BACKGROUND
 *     BACKGROUND            the job has the terminal, and is idle      LENT
 *     BACKGROUND            the job has the terminal, and is busy      ON_DEMAND
 *     ON_DEMAND             the command needs the terminal             LENT
 *     LENT                  the job needs the terminal                 ON_DEMAND
 *     LENT                  SIGSTOP to the first process               BACKGROUND
 *     LENT, ON_DEMAND       Ctrl-Z                                     SUSPENDED
 *     BACKGROUND            SIGTTIN or SIGTTOU suspends the command    SUSPENDED
 *     SUSPENDED             fg, bg                                     BACKGROUND
 *     any                   the command ends                           INACTIVE
 *
 * A run without a terminal stays in BACKGROUND, and has no listener and no timer.
 */
#ifndef RLOCK_JOB_CONTROL_H
#define RLOCK_JOB_CONTROL_H

#include <stdbool.h>
#include <stdint.h>

#include "process/command_start_stop.h"
#include "process/front.h"
#include "process/terminal.h"

enum job_control_state {
	JOB_CONTROL_INACTIVE,
	JOB_CONTROL_BACKGROUND,	/* the decision is due once the job has the terminal */
	JOB_CONTROL_ON_DEMAND,
	JOB_CONTROL_LENT,
	JOB_CONTROL_SUSPENDED
};

struct job_control_handlers {
	/* The terminal has sent the command SIGINT, SIGQUIT or SIGHUP. */
	void	(*interrupted)(void *arg, int signal);
	/* The command is paused, and the job is about to be suspended. */
	void	(*suspending)(void *arg);
};

/* The last SIGTSTP, SIGTTIN or SIGTTOU to the command.  A program may catch such a signal, and
 * suspend itself a moment later. */
struct suspend_cause {
	int	 signal;
	int64_t	 until;		/* it explains a suspension until then */
	bool	 is_forwarded;	/* the front got it first */
};

struct job_control {
	enum job_control_state	 state;
	struct command		*command;
	struct front		*front;
	const struct job_control_handlers *handlers;
	void			*arg;
	int64_t			 guess_ms;	/* the limit for idle_job_guess */

	struct terminal		 terminal;
	pid_t			 group;		/* has the listener, and gets the terminal */
	bool			 is_demanded;	/* the command has asked for the terminal */
	struct suspend_cause	 cause;

	struct loop_watch	 listener;	/* its fd is -1 without a listener */
	uint64_t		 sent_to_group;	/* a bit for each signal that a process has sent */
	int			 missed_signal;	/* from the terminal, to the command only */

	struct loop_timer	 check_timer;
	int64_t			 check_ms;
};

/* ttl_ms is the length of the lease, which limits how long the guess may block the worker. */
void job_control_init(struct job_control *j, struct command *command, struct front *front,
    int64_t ttl_ms, const struct job_control_handlers *handlers, void *arg);

/* Like command_start, but with the terminal if the job is idle. */
int job_control_start_command(struct job_control *j, struct command_start start,
    struct fault *fault);

/* Give the terminal back for good, and end the listener.  Returns the signal that the job has missed
 * because the terminal was lent, or 0.  This can be called more than once. */
int job_control_end(struct job_control *j);

/* The front got a signal.  Returns true if that is dealt with, and must not be forwarded. */
bool job_control_handle_signal(struct job_control *j, int signal, bool from_process);

/* For SUPERVISOR_SUSPENDED and SUPERVISOR_FIRST_ENDED. */
void job_control_handle_suspended(struct job_control *j);
void job_control_handle_first_ended(struct job_control *j);

/* The job was resumed, or could not be suspended.  Returns false if the command must stay suspended,
 * because it needs the terminal and no shell can bring the job to the foreground. */
bool job_control_end_suspension(struct job_control *j, bool could_suspend);

/* Resume the paused command, with the terminal if it is entitled to it. */
void job_control_resume_command(struct job_control *j);

/* If the terminal is lent, give it back to the job. */
void job_control_take_terminal_back(struct job_control *j);

/* Would rlock notice Ctrl-C now? */
bool job_control_is_in_foreground(const struct job_control *j);

#endif
