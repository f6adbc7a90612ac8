/* SPDX-License-Identifier: MIT */
/*
 * on_lost: handles a lock that is lost, or that is in doubt because no renewal succeeds.
 * By default, rlock stops the command.  With --on-lost warn, it only prints a warning.  With
 * --on-lost pause, it stops the command if the lock is lost, and pauses it while the lock is in
 * doubt.  It kills the paused command if the lock is lost, or stays in doubt for too long.
 */
#include "run/worker_parts.h"

#include "util/system.h"
#include "output/messages.h"

/* With --on-lost pause, the worker kills the command if the lock stays in doubt for too long.  In
 * case the worker hangs, the front does so, too, but later, so that the worker can say why. */
#define FRONT_AFTER_MS 500

/* The lock was renewed.  Resume the command if it is paused.  Otherwise, postpone the time at which
 * the front would kill it. */
static void
handle_renewal(struct supervise *s)
{
	/* The answer to a renewal can arrive after the user has suspended the shell job, for
	 * example by Ctrl-Z.  It must not resume the command. */
	if (s->suspended_by != 0)
		return;
	if (s->state == SUPERVISE_PAUSED) {
		if (s->pause_timer.at != TIME_NEVER)
			message_resuming_command(
			    locks_last_failed_log(s->locks));
		supervise_resume_command(s);
	} else if (s->state != SUPERVISE_RELEASING)
		supervise_set_front_kill_time(s);
}

/* The lock is in doubt, and the user wants --on-lost pause.  Pause the command until the lock is
 * renewed.  Without a renewal, pause_timer kills the command when the lease has been expired for
 * the time of --kill-after. */
static void
pause_while_in_doubt(struct supervise *s)
{
	int64_t until =
	    system_time_plus(locks_earliest_times(s->locks).expires_at,
		s->cfg->kill_after_ms);

	message_pausing_command(locks_last_failed_log(s->locks),
	    lease_not_renewed_reason(locks_last_failed_lease(s->locks)));
	front_set_kill_time(s->front, system_time_plus(until, FRONT_AFTER_MS));
	s->state = SUPERVISE_PAUSED;
	command_pause(s->command);
	loop_timer_set(s->loop, &s->pause_timer, until);
}

static void
handle_doubt(struct supervise *s)
{
	int64_t kill_at = locks_earliest_times(s->locks).kill_at;

	if (s->state == SUPERVISE_RUNNING) {
		if (s->cfg->on_lost == ON_LOST_PAUSE)
			pause_while_in_doubt(s);
		else
			supervise_handle_loss(s, false);
	} else if (s->state == SUPERVISE_STOPPING &&
	    s->cfg->on_lost != ON_LOST_WARN)
		command_kill_later(s->command, s->cfg->signal, kill_at);
}

/* The lock is lost (`certain`) or in doubt.  Stop the command, or only warn (--on-lost warn). */
void
supervise_handle_loss(struct supervise *s, bool certain)
{
	int64_t kill_at = locks_earliest_times(s->locks).kill_at,
		at = supervise_grace_ends_at(s);
	bool warn = s->cfg->on_lost == ON_LOST_WARN;

	if (s->state == SUPERVISE_RELEASING ||
	    (warn && s->state == SUPERVISE_STOPPING))
		return;
	if (s->outcome->kind != OUTCOME_LOST && certain)
		message_lost(locks_last_failed_log(s->locks),
		    &s->outcome->fault,
		    lease_get_facts(locks_last_failed_lease(s->locks))->holder,
		    !warn);
	else if (s->outcome->kind != OUTCOME_LOST)
		message_lock_in_doubt(locks_last_failed_log(s->locks),
		    &s->outcome->fault,
		    lease_not_renewed_reason(locks_last_failed_lease(s->locks)),
		    !warn);
	s->skip_loss_message = s->skip_loss_message || certain;
	if (warn) {
		s->outcome->went_on_after_loss |= certain;
		if (s->state == SUPERVISE_PAUSED && s->suspended_by == 0)
			supervise_resume_command(s);
		return;
	}
	s->outcome->kind = OUTCOME_LOST;
	if (s->state == SUPERVISE_RUNNING)
		supervise_stop_command(s, locks_last_failed_log(s->locks),
		    certain ? "the lock is lost" : "the lock is in doubt",
		    at < kill_at ? at : kill_at);
	else
		/* The command already got a signal to end, or it is paused.  Only SIGKILL ends a
		   paused process. */
		supervise_kill_command(s);
}

/* The lease is about to expire without a renewal: this is the last moment to kill the command. */
static void
handle_kill_time(struct supervise *s)
{
	/* Act if the command is being stopped, or was paused because the shell job was suspended.
	 * If the state is still SUPERVISE_RUNNING, --on-lost warn lets the command go on.  A
	 * command that --on-lost pause has paused is killed later, by pause_timer. */
	if (s->state == SUPERVISE_STOPPING ||
	    (s->state == SUPERVISE_PAUSED && s->pause_timer.at == TIME_NEVER))
		supervise_handle_loss(s, false);
}

/* The lock was lost while the command ran, but rlock did not notice until it released the lock. */
static void
handle_loss_found_at_release(struct supervise *s)
{
	struct outcome *o = s->outcome;

	if (o->kind == OUTCOME_LOST || o->kind == OUTCOME_ERROR ||
	    s->skip_loss_message)
		return;
	message_lost(locks_last_failed_log(s->locks), &o->fault,
	    lease_get_facts(locks_last_failed_lease(s->locks))->holder, false);
	if (s->cfg->on_lost == ON_LOST_WARN)
		o->went_on_after_loss = true;
	else if (o->kind == OUTCOME_RAN || o->kind == OUTCOME_TIMEOUT) {
		o->kind = OUTCOME_LOST;
		o->signal = o->status = 0;
	}
}

void
supervise_handle_lease_event(struct supervise *s, enum lease_event event)
{
	switch (event) {
	case LEASE_RENEWED:
		handle_renewal(s);
		break;
	case LEASE_IN_DOUBT:
		handle_doubt(s);
		break;
	case LEASE_KILL_TIME:
		handle_kill_time(s);
		break;
	case LEASE_LOST:
		supervise_handle_loss(s, true);
		break;
	case LEASE_WAS_LOST:
		handle_loss_found_at_release(s);
		break;
	case LEASE_RELEASE_ENDED:
		break; /* this does not affect the command */
	}
}
