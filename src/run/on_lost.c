/* SPDX-License-Identifier: MIT */
/*
 * on_lost: handles a lock that is lost, or that is in doubt because no renewal succeeds.
 * By default, rlock stops the command.  With --on-lost warn, it only prints a warning.  With
 * --on-lost pause, it stops the command if the lock is lost, and pauses it while the lock is in
 * doubt.  It kills the paused command if the lock is lost, or stays in doubt for too long.
 *
 * This code runs in the worker, a child of the process that the user has started.  That parent, the
 * front, passes signals on, and kills the command if the worker dies or hangs.
 */
#include "run/worker_private.h"

#include "util/system.h"
#include "output/messages.h"

/* With --on-lost pause, the worker kills the command if the lock stays in doubt for too long.  In
 * case the worker hangs, the front does so, too, but later, so that the worker can say why. */
#define FRONT_AFTER_MS 500

/* The lock was renewed.  Resume the command if it is paused.  Otherwise, postpone the time at which
 * the front would kill it. */
static void
handle_renewal(struct worker *w)
{
	/* The answer to a renewal can arrive after the user has suspended the shell job, for
	 * example by Ctrl-Z.  It must not resume the command. */
	if (w->suspended_by != 0)
		return;
	if (w->state == WORKER_PAUSED) {
		if (w->pause_timer.at != TIME_NEVER)
			message_resuming_command(&w->cfg->log);
		worker_resume_command(w);
	} else if (w->state != WORKER_RELEASING)
		worker_set_front_kill_time(w);
}

/* The lock is in doubt, and the user wants --on-lost pause.  Pause the command until the lock is
 * renewed.  Without a renewal, pause_timer kills the command when the lease has been expired for
 * the time of --kill-after. */
static void
pause_while_in_doubt(struct worker *w)
{
	int64_t until =
	    system_time_plus(locks_earliest_times(w->locks).expires_at,
		w->cfg->kill_after_ms);

	message_pausing_command(locks_log_of_last_failed_lock(w->locks),
	    lease_not_renewed_reason(locks_last_failed_lease(w->locks)));
	front_set_kill_time(w->front, system_time_plus(until, FRONT_AFTER_MS));
	w->state = WORKER_PAUSED;
	command_pause(&w->command);
	loop_timer_set(w->loop, &w->pause_timer, until);
}

static void
handle_doubt(struct worker *w)
{
	int64_t kill_at = locks_earliest_times(w->locks).kill_at;

	if (w->state == WORKER_RUNNING) {
		if (w->cfg->on_lost == ON_LOST_PAUSE)
			pause_while_in_doubt(w);
		else
			worker_handle_loss(w, false);
	} else if (w->state == WORKER_STOPPING &&
	    w->cfg->on_lost != ON_LOST_WARN)
		command_kill_later(&w->command, w->command.stop_signal,
		    kill_at);
}

/* The lock is lost (`certain`) or in doubt.  Stop the command, or only warn (--on-lost warn). */
void
worker_handle_loss(struct worker *w, bool certain)
{
	int64_t kill_at = locks_earliest_times(w->locks).kill_at,
		at = worker_grace_ends_at(w);
	bool warn = w->cfg->on_lost == ON_LOST_WARN;

	if (w->state == WORKER_RELEASING ||
	    (warn && w->state == WORKER_STOPPING))
		return;
	if (w->outcome->kind != OUTCOME_LOST && certain)
		message_lost(locks_log_of_last_failed_lock(w->locks),
		    &w->outcome->fault,
		    lease_get_facts(locks_last_failed_lease(w->locks))->holder,
		    !warn);
	else if (w->outcome->kind != OUTCOME_LOST)
		message_lock_in_doubt(locks_log_of_last_failed_lock(w->locks),
		    &w->outcome->fault,
		    lease_not_renewed_reason(locks_last_failed_lease(w->locks)),
		    !warn);
	w->skip_loss_message = w->skip_loss_message || certain;
	if (warn) {
		w->outcome->went_on_after_loss |= certain;
		if (w->state == WORKER_PAUSED && w->suspended_by == 0)
			worker_resume_command(w);
		return;
	}
	w->outcome->kind = OUTCOME_LOST;
	if (w->state == WORKER_RUNNING)
		worker_stop_command(w, locks_log_of_last_failed_lock(w->locks),
		    certain ? "the lock is lost" : "the lock is in doubt",
		    at < kill_at ? at : kill_at);
	else
		/* The command already got a signal to end, or it is paused.  Only SIGKILL ends a
		   paused process. */
		worker_kill_command(w);
}

/* The lease is about to expire without a renewal: this is the last moment to kill the command. */
static void
handle_kill_time(struct worker *w)
{
	/* Act if the command is being stopped, or was paused because the shell job was suspended.
	 * If the state is still WORKER_RUNNING, --on-lost warn lets the command go on.  A
	 * command that --on-lost pause has paused is killed later, by pause_timer. */
	if (w->state == WORKER_STOPPING ||
	    (w->state == WORKER_PAUSED && w->pause_timer.at == TIME_NEVER))
		worker_handle_loss(w, false);
}

/* The lock was lost while the command ran, but rlock did not notice until it released the lock. */
static void
handle_loss_found_at_release(struct worker *w)
{
	struct outcome *o = w->outcome;

	if (o->kind == OUTCOME_LOST || o->kind == OUTCOME_ERROR ||
	    w->skip_loss_message)
		return;
	message_lost(locks_log_of_last_failed_lock(w->locks), &o->fault,
	    lease_get_facts(locks_last_failed_lease(w->locks))->holder, false);
	if (w->cfg->on_lost == ON_LOST_WARN)
		o->went_on_after_loss = true;
	else if (o->kind == OUTCOME_RAN || o->kind == OUTCOME_TIMEOUT) {
		o->kind = OUTCOME_LOST;
		o->signal = o->status = 0;
	}
}

void
worker_on_lease_event(void *arg, enum lease_event event)
{
	struct worker *w = arg;

	switch (event) {
	case LEASE_RENEWED:
		handle_renewal(w);
		break;
	case LEASE_IN_DOUBT:
		handle_doubt(w);
		break;
	case LEASE_KILL_TIME:
		handle_kill_time(w);
		break;
	case LEASE_LOST:
		worker_handle_loss(w, true);
		break;
	case LEASE_WAS_LOST:
		handle_loss_found_at_release(w);
		break;
	case LEASE_RELEASE_ENDED:
		break; /* this does not affect the command */
	}
}
