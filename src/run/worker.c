/* SPDX-License-Identifier: MIT */
/*
 * worker: the state machine of a run (enum worker_state).  It reacts to three sources of events:
 * the locks, the command, and the front.  The front is the worker's parent process, and passes on
 * signals, which on_signal.c handles.  on_lost.c handles a lock that is lost, or in doubt because
 * it was not renewed in time.  job_control.c handles Ctrl-Z.
 *
 * After the command has started, the worker must not exit because of an error.  It has to stay, to
 * stop the command if the lock is lost.
 */
#include "run/worker_private.h"

#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/system.h"
#include "output/messages.h"
#include "run/command_environment.h"

/* The time at which to kill a command that is asked to end now: --kill-after from now. */
int64_t
worker_grace_ends_at(const struct worker *w)
{
	return system_now_plus(w->cfg->kill_after_ms);
}

/* Tell the front when to kill the command, in case the worker hangs.  That time is halfway between
 * when the worker would kill the command and when the lease expires.  With --on-lost warn, the
 * command is not to be killed, so this does nothing. */
void
worker_set_front_kill_time(struct worker *w)
{
	struct lease_times times = locks_earliest_times(w->locks);

	if (w->cfg->on_lost != ON_LOST_WARN && times.kill_at != TIME_NEVER)
		front_set_kill_time(w->front,
		    times.kill_at + (times.expires_at - times.kill_at) / 2);
}

/* --- the end -------------------------------------------------------------- */

/* Returns what the release has to store on the server for --min-hold, --once and --every. */
static struct release_options
make_release_options(const struct worker *w)
{
	const struct config *cfg = w->cfg;
	int64_t held_ms = system_now() - w->acquired_at;
	struct release_options options = { .run_ms = held_ms };

	if (w->state == WORKER_WAITING)
		return options; /* the command did not start */
	if (held_ms < cfg->min_hold_ms)
		options.min_hold_left_ms = cfg->min_hold_ms - held_ms;
	options.succeeded = w->outcome->kind == OUTCOME_RAN &&
	    w->command.status == 0 && !w->outcome->interrupted;
	if (options.succeeded)
		options.once_ms = cfg->once_ms;
	return options;
}

/* Set the outcome and the exit status that --history stores for this run. */
static void
describe_end_for_history(const struct worker *w,
    struct release_options *options)
{
	const struct outcome *o = w->outcome;
	enum outcome_kind kind = o->kind;
	int status = w->command.status;

	/* If rlock has passed on a signal such as SIGTERM, the command may exit with 0 although its
	 * work is not done.  So --history records the run as interrupted. */
	if (kind == OUTCOME_RAN && o->interrupted)
		kind = OUTCOME_INTERRUPTED;
	options->outcome = exit_status_outcome_word(kind, o->fault.code);
	if (w->state == WORKER_WAITING) /* the command could not be started */
		options->status = exit_status_of_outcome(o, w->cfg);
	else if (WIFSIGNALED(status))
		options->status = 128 + WTERMSIG(status);
	else
		options->status = WEXITSTATUS(status);
}

/* The command has ended, or could not be started.  Write to the outcome how it has ended, and then
 * release the locks.  So if the worker is killed during the release, the front still knows this. */
static void
note_end_and_release_locks(struct worker *w)
{
	struct release_options options = make_release_options(w);
	struct outcome *o = w->outcome;
	int status = w->command.status;

	if (o->kind == OUTCOME_RAN && WIFSIGNALED(status))
		o->signal = WTERMSIG(status);
	else if (o->kind == OUTCOME_RAN)
		o->status = WEXITSTATUS(status);
	o->by_keyboard =
	    o->signal != 0 && command_ended_by_keyboard(&w->command);
	o->command_ended = true;
	describe_end_for_history(w, &options);
	w->state = WORKER_RELEASING;
	loop_timer_clear(w->loop, &w->max_run_timer);
	loop_timer_clear(w->loop, &w->pause_timer);
	front_set_kill_time(w->front, TIME_NEVER);
	locks_release(w->locks, &options);
}

void
worker_kill_command(struct worker *w)
{
	w->state = WORKER_STOPPING;
	command_kill(&w->command);
}

/* Ask the command to end with the signal of --signal.  Also send SIGCONT, since a suspended command
 * could not react.  Kill it at kill_at if it has not ended.  `why` is the reason to print. */
void
worker_stop_command(struct worker *w, const struct log *log, const char *why,
    int64_t kill_at)
{
	int signal = w->cfg->signal;

	w->state = WORKER_STOPPING;
	message_stopping(log, why, signal);
	command_signal(&w->command, signal);
	command_resume(&w->command);
	command_kill_later(&w->command, signal, kill_at);
}

static void
worker_on_command_event(void *arg, enum command_event event)
{
	struct worker *w = arg;

	switch (event) {
	case COMMAND_ENDED:
		/* The process that rlock has started has ended.  If the command is paused, nobody
		 * would resume its remaining processes, so kill them. */
		if (w->state == WORKER_PAUSED)
			worker_kill_command(w);
		else if (w->state != WORKER_RELEASING)
			note_end_and_release_locks(w);
		break;
	case COMMAND_SUSPENDED:
		worker_handle_command_suspended(w);
		break;
	case COMMAND_KILLED:
		message_sending_sigkill(&w->cfg->log, w->command.stop_signal);
		break;
	case COMMAND_NOT_PERMITTED:
		message_signal_not_permitted(&w->cfg->log);
		break;
	}
}

/* --- signals -------------------------------------------------------------- */

static void
worker_on_front_event(void *arg, enum front_event event, int signal,
    bool from_process)
{
	struct worker *w = arg;

	switch (event) {
	case FRONT_SIGNAL:
		worker_handle_signal(w, signal, from_process);
		break;
	case FRONT_RESUMED:
	case FRONT_NOT_SUSPENDED:
		worker_end_suspension(w, event == FRONT_RESUMED);
		break;
	case FRONT_DIED:
		if (w->state == WORKER_WAITING)
			/* Stop waiting for the lock, as if the front had passed on a signal. */
			locks_handle_signal(w->locks, SIGKILL);
		else if (w->state != WORKER_RELEASING)
			worker_kill_command(w);
		break;
	}
}

/* A signal to the worker itself.  SIGCHLD tells that the command, or a process that it
 * has started, has ended or was suspended.  The worker ignores signals such as SIGTERM:
 * if they are meant for rlock, the front gets them and passes them on.  The command may
 * send SIGTERM to the worker by accident, with kill(0, SIGTERM) while both are in one
 * process group. */
static void
worker_on_own_signal(void *arg, const struct signalfd_siginfo *info)
{
	struct worker *w = arg;

	if (info->ssi_signo == SIGCHLD)
		command_handle_sigchld(&w->command);
	else if (info->ssi_signo == SIGCONT)
		/* Whoever has sent SIGCONT may have resumed the command as well.  If rlock had
		 * paused the command until the lock is renewed, pause it again. */
		command_pause_again(&w->command);
}

/* --- the start ------------------------------------------------------------ */

static void
worker_on_max_run(void *arg)
{
	struct worker *w = arg;

	if (w->state == WORKER_STOPPING)
		return;
	w->outcome->kind = OUTCOME_TIMEOUT;
	message_max_run_reached(&w->cfg->log, &w->outcome->fault,
	    w->cfg->max_run_ms);
	if (w->state == WORKER_PAUSED) {
		/* Even if the lock turns out to be lost, print no message about the loss: the
		 * command was paused in time, so it never ran without the lock. */
		w->skip_loss_message = true;
		worker_kill_command(w);
		return;
	}
	worker_stop_command(w, &w->cfg->log, "the time limit has been reached",
	    worker_grace_ends_at(w));
}

/* With --on-lost pause, the command was paused because the lock was in doubt.  Since then, the
 * lease has expired, and --kill-after has passed.  So give up, and kill the command. */
static void
worker_on_pause_timeout(void *arg)
{
	worker_handle_loss(arg, false);
}

/* Returns the command's environment, which the caller must free, or NULL if there is no memory. */
static char **
make_environment(const struct worker *w)
{
	const struct lock *lock = locks_lock_of_first_key(w->locks);
	char shard[16] = "";
	struct run_variables variables = { .key = w->cfg->key_without_shard,
		.token =
		    w->cfg->endpoint.kind != ENDPOINT_NONE ? lock->token : "",
		.slot = lock->slot[0] == '-' ? "" : lock->slot,
		.fence = lock->fence_text,
		.shard = shard };
	int i;

	for (i = 0; (lock = locks_nth_in_name_order(w->locks, i)) != NULL; i++)
		variables.tokens[i] = lock->token;
	if (w->cfg->shard >= 0)
		snprintf(shard, sizeof(shard), "%d", w->cfg->shard);
	return command_environment_new(environ, &variables);
}

/* All locks are held: start the command.  If that fails, release the locks. */
static void
start_command(struct worker *w, char *const *environment)
{
	struct command_start start = *w->start;

	start.argv = w->cfg->command;
	start.envp = environment;
	w->acquired_at = system_now();
	start.until = w->cfg->on_lost == ON_LOST_WARN ?
	    TIME_NEVER :
	    locks_earliest_times(w->locks).kill_at;
	worker_set_front_kill_time(w);
	/* Set this before the start: if the worker is killed at any time after this, the front has
	   to assume that the command ran. */
	w->outcome->kind = OUTCOME_RAN;
	if (command_start(&w->command, &start, &w->outcome->fault) == -1) {
		w->outcome->kind = OUTCOME_ERROR;
		if (w->outcome->fault.code == FAULT_UNAVAILABLE) {
			w->outcome->kind = OUTCOME_LOST;
			message_lost_with_reason(&w->cfg->log,
			    &w->outcome->fault, false);
		}
		note_end_and_release_locks(w);
		return;
	}
	w->state = WORKER_RUNNING;
	if (w->cfg->max_run_ms > 0)
		loop_timer_set(w->loop, &w->max_run_timer,
		    system_now_plus(w->cfg->max_run_ms));
}

static void
worker_on_locks_acquired(void *arg)
{
	struct worker *w = arg;
	char **environment;

	/* Handle the signals that the front has passed on: if one such as SIGTERM has arrived at
	 * the same time as the lock, the command must not start. */
	front_handle_pending_messages(w->front);
	if (w->outcome->kind != OUTCOME_INTERRUPTED) {
		if ((environment = make_environment(w)) != NULL) {
			start_command(w, environment);
			free(environment);
			return;
		}
		fault_set_no_memory(&w->outcome->fault);
	}
	w->state = WORKER_RELEASING;
	w->skip_loss_message = true;
	locks_release(w->locks, NULL);
}

static void
worker_on_released_or_gave_up(void *arg)
{
	struct worker *w = arg;

	loop_stop(w->loop);
}

/* This is the main function of the worker.  It acquires the lock, runs the command, releases the
 * lock, and sets *outcome to how the run has ended. */
void
worker_main(const struct config *cfg, struct front *front,
    const struct command_start *start, struct outcome *outcome)
{
	static const struct locks_handlers handlers = {
		.acquired = worker_on_locks_acquired,
		.lease_event = worker_on_lease_event,
		.ended = worker_on_released_or_gave_up
	};
	struct worker w = {
		.cfg = cfg, .front = front, .start = start, .outcome = outcome
	};

	if ((w.locks = locks_new(cfg, front, outcome, &handlers, &w)) == NULL)
		return;
	w.loop = locks_loop(w.locks);
	loop_set_signal_handler(w.loop, worker_on_own_signal, &w);
	front_set_event_handler(front, w.loop, worker_on_front_event, &w);
	command_init(&w.command, w.loop, front, worker_on_command_event, &w);
	loop_timer_init(&w.max_run_timer, worker_on_max_run, &w);
	loop_timer_init(&w.pause_timer, worker_on_pause_timeout, &w);
	w.pause_timer.urgent = true;
	locks_start_acquiring(w.locks);
	loop_run(w.loop);
	/* The next holder may be on this host, and waiting for the CPU.  Let it run before the
	   cleanup here. */
	sched_yield();
	command_destroy(&w.command);
	locks_free(w.locks);
}
