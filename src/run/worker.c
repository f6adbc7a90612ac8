/* SPDX-License-Identifier: MIT */
/*
 * worker: starts the command, passes signals on to it, and releases the lock when the command
 * has ended.  on_lost.c handles a lock that is lost or was not renewed in time.
 * suspend.c handles Ctrl-Z.
 *
 * After the command has started, the worker must not exit because of an error.  It has to stay, to
 * stop the command if the lock is lost.
 */
#include "run/worker_parts.h"

#include <signal.h>
#include <sys/wait.h>

#include "util/system.h"
#include "output/messages.h"

/* A second SIGTERM or SIGINT makes rlock kill the command.  But signals within this time count as
 * one, since timeout(1) sends its signal twice: to its child, and to its process group. */
#define SAME_SIGNAL_MS 200

/* The time at which to kill a command that is asked to end now: --kill-after from now. */
int64_t
supervise_grace_ends_at(const struct supervise *s)
{
	return system_now_plus(s->cfg->kill_after_ms);
}

/* Tell the front when to kill the command, in case the worker hangs.  That time is halfway between
 * when the worker would kill the command and when the lease expires.  With --on-lost warn, the
 * command is not to be killed, so this does nothing. */
void
supervise_set_front_kill_time(struct supervise *s)
{
	struct lease_times times = locks_earliest_times(s->locks);

	if (s->cfg->on_lost != ON_LOST_WARN && times.kill_at != TIME_NEVER)
		front_set_kill_time(s->front,
		    times.kill_at + (times.expires_at - times.kill_at) / 2);
}

/* --- the end -------------------------------------------------------------- */

/* Returns what the release has to store on the server for --min-hold, --once and --every.  The
 * caller adds how the run has ended, for --history. */
static struct release_options
make_release_options(const struct supervise *s)
{
	const struct config *cfg = s->cfg;
	int64_t held_ms = system_now() - s->acquired_at;
	struct release_options options = { .run_ms = held_ms };

	if (s->state == SUPERVISE_NOTHING)
		return options; /* the command did not start */
	if (held_ms < cfg->min_hold_ms)
		options.min_hold_left_ms = cfg->min_hold_ms - held_ms;
	options.succeeded = s->outcome->kind == OUTCOME_RAN &&
	    s->command->status == 0 && !s->outcome->interrupted;
	if (options.succeeded)
		options.once_ms = cfg->once_ms;
	return options;
}

/* The command has ended, or could not be started.  Write to the outcome how it has ended, and then
 * release the locks.  So if the worker is killed during the release, the front still knows this. */
static void
note_end_and_release_locks(struct supervise *s)
{
	struct release_options options = make_release_options(s);
	struct outcome *o = s->outcome;
	int status = s->command->status;

	if (o->kind == OUTCOME_RAN && WIFSIGNALED(status))
		o->signal = WTERMSIG(status);
	else if (o->kind == OUTCOME_RAN)
		o->status = WEXITSTATUS(status);
	o->by_keyboard =
	    o->signal != 0 && command_ended_by_keyboard(s->command);
	o->command_ended = true;
	/* If rlock has passed on a signal such as SIGTERM, the command may exit with 0 although its
	 * work is not done.  So --history records the run as interrupted. */
	options.outcome = exit_status_outcome_word(o->kind == OUTCOME_RAN &&
		    s->outcome->interrupted ?
		OUTCOME_INTERRUPTED :
		o->kind,
	    o->fault.code);
	options.status = s->state == SUPERVISE_NOTHING ?
	    exit_status_of_outcome(o, s->cfg) :
	    WIFSIGNALED(status) ? 128 + WTERMSIG(status) :
				  WEXITSTATUS(status);
	s->state = SUPERVISE_RELEASING;
	loop_timer_clear(s->loop, &s->max_run_timer);
	loop_timer_clear(s->loop, &s->pause_timer);
	front_set_kill_time(s->front, TIME_NEVER);
	locks_release(s->locks, &options);
}

void
supervise_kill_command(struct supervise *s)
{
	s->state = SUPERVISE_STOPPING;
	command_kill(s->command);
}

/* Ask the command to end with the signal of --signal.  Also send SIGCONT, since a suspended command
 * could not react.  Kill it at kill_at if it has not ended.  `why` is the reason to print. */
void
supervise_stop_command(struct supervise *s, const struct log *log,
    const char *why, int64_t kill_at)
{
	int signal = s->cfg->signal;

	s->state = SUPERVISE_STOPPING;
	message_stopping(log, why, signal);
	command_signal(s->command, signal);
	command_resume(s->command);
	command_kill_later(s->command, signal, kill_at);
}

void
supervise_on_command_event(void *arg, enum command_event event)
{
	struct supervise *s = arg;

	switch (event) {
	case COMMAND_ENDED:
		/* The process that rlock has started has ended.  If the command is paused, nobody
		 * would resume its remaining processes, so kill them. */
		if (s->state == SUPERVISE_PAUSED)
			supervise_kill_command(s);
		else if (s->state != SUPERVISE_RELEASING)
			note_end_and_release_locks(s);
		break;
	case COMMAND_SUSPENDED:
		supervise_handle_command_suspended(s);
		break;
	case COMMAND_KILLED:
		message_sending_sigkill(&s->cfg->log, s->command->stop_signal);
		break;
	case COMMAND_NOT_PERMITTED:
		message_signal_not_permitted(&s->cfg->log);
		break;
	}
}

void
supervise_handle_front_death(struct supervise *s)
{
	if (s->state != SUPERVISE_RELEASING)
		supervise_kill_command(s);
}

/* --- signals -------------------------------------------------------------- */

/* A process has sent SIGTERM or SIGINT to rlock, and the command got that signal, too.  Kill the
 * command if it does not end within --kill-after, or if a second signal comes. */
static void
escalate_to_sigkill(struct supervise *s, int signal)
{
	int64_t now = system_now();

	if (s->state == SUPERVISE_RUNNING)
		s->state = SUPERVISE_STOPPING;
	if (s->asked_to_end_at == 0) {
		s->asked_to_end_at = now;
		command_kill_later(s->command, signal,
		    supervise_grace_ends_at(s));
	} else if (now - s->asked_to_end_at >= SAME_SIGNAL_MS)
		command_kill(s->command);
}

/* rlock got a signal: pass it on to the command.  from_process is false if the kernel has sent the
 * signal, for example because of Ctrl-C. */
void
supervise_handle_signal(struct supervise *s, int signal, bool from_process)
{
	if (signal == SIGTSTP) {
		if (s->state != SUPERVISE_RUNNING)
			return; /* the command is paused or ending */
		s->tstp_at = system_now();
		if (s->command->suspended) {
			/* Usually SIGTSTP suspends the command, and supervise_suspend_job is
			   called when rlock notices this.  But this command was already
			   suspended, so there is nothing to notice. */
			supervise_suspend_job(s, SIGTSTP,
			    terminal_take_back(&s->command->terminal));
			return;
		}
	}
	/* Ignore SIGCONT: rlock has paused the command, and resumes it after the next renewal. */
	if (signal == SIGCONT && s->state == SUPERVISE_PAUSED)
		return;
	if (command_signal(s->command, signal))
		s->outcome->interrupted = true;
	if (from_process && (signal == SIGTERM || signal == SIGINT))
		escalate_to_sigkill(s, signal);
}

/* --- the start ------------------------------------------------------------ */

static void
supervise_on_max_run(void *arg)
{
	struct supervise *s = arg;

	if (s->state == SUPERVISE_STOPPING)
		return;
	s->outcome->kind = OUTCOME_TIMEOUT;
	message_max_run_reached(&s->cfg->log, &s->outcome->fault,
	    s->cfg->max_run_ms);
	if (s->state == SUPERVISE_PAUSED) {
		/* Even if the lock turns out to be lost, print no message about the loss: the
		 * command was paused in time, so it never ran without the lock. */
		s->skip_loss_message = true;
		supervise_kill_command(s);
		return;
	}
	supervise_stop_command(s, &s->cfg->log,
	    "the time limit has been reached", supervise_grace_ends_at(s));
}

/* With --on-lost pause, the command was paused because the lock was in doubt.  Since then, the
 * lease has expired, and --kill-after has passed.  So give up, and kill the command. */
static void
supervise_on_pause_timeout(void *arg)
{
	supervise_handle_loss(arg, false);
}

void
supervise_init(struct supervise *s, struct loop *loop, const struct config *cfg,
    struct front *front, struct command *command, struct outcome *outcome)
{
	*s = (struct supervise) { .loop = loop,
		.cfg = cfg,
		.front = front,
		.command = command,
		.outcome = outcome };
	loop_timer_init(&s->max_run_timer, supervise_on_max_run, s);
	loop_timer_init(&s->pause_timer, supervise_on_pause_timeout, s);
	s->pause_timer.urgent = true;
}

/* All locks are held: start the command.  If that fails, release the locks. */
void
supervise_start(struct supervise *s, struct locks *locks,
    struct command_start *start)
{
	s->locks = locks;
	s->acquired_at = system_now();
	start->until = s->cfg->on_lost == ON_LOST_WARN ?
	    TIME_NEVER :
	    locks_earliest_times(locks).kill_at;
	supervise_set_front_kill_time(s);
	/* Set this before the start: if the worker is killed at any time after this, the front has
	   to assume that the command ran. */
	s->outcome->kind = OUTCOME_RAN;
	if (command_start(s->command, start, &s->outcome->fault) == -1) {
		s->outcome->kind = OUTCOME_ERROR;
		if (s->outcome->fault.code == FAULT_UNAVAILABLE) {
			s->outcome->kind = OUTCOME_LOST;
			message_lost_with_reason(&s->cfg->log,
			    &s->outcome->fault, false);
		}
		note_end_and_release_locks(s);
		return;
	}
	s->state = SUPERVISE_RUNNING;
	if (s->cfg->max_run_ms > 0)
		loop_timer_set(s->loop, &s->max_run_timer,
		    system_now_plus(s->cfg->max_run_ms));
}
