/* SPDX-License-Identifier: MIT */
/*
 * locks_wait: acquires the locks, one after the other.  It prints messages about the wait, and
 * notes in the outcome how the wait has ended.
 */
#include "run/locks_parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/system.h"
#include "util/signals.h"
#include "util/log.h"
#include "process/terminal.h"
#include "output/messages.h"
#include "output/holder_text.h"

/* How often to update the message about the wait. */
#define MESSAGE_INTERVAL_MS 1000

struct one_lock *
locks_awaited_lock(const struct locks *l)
{
	return l->waiting ? &l->locks[l->acquired_count] : NULL;
}

void
locks_request_next(struct locks *l)
{
	int64_t waited_ms = system_now() - l->started_at;
	struct one_lock *one = &l->locks[l->acquired_count];
	int64_t limit_ms =
	    l->count == 1 ? l->cfg->wait_ms : config_wait_limit_ms(l->cfg);

	l->waiting = true;
	/* The time that rlock may wait, from -w or the retries of -r, is for all locks together.
	 * Even if it is used up, rlock tries once to get this lock. */
	if (limit_ms != CONFIG_FOREVER)
		one->cfg.wait_ms =
		    waited_ms < limit_ms ? limit_ms - waited_ms : 0;
	waiter_start(one->waiter);
}

/* While rlock waits for the next lock, it has lost one that it already held, or could not renew it
 * in time.  Perhaps the server has only restarted without its data, so do not give up.  Cancel the
 * wait: when it has ended, rlock releases all locks, and begins again. */
void
locks_start_over(struct locks *l, const struct fault *why)
{
	if (l->start_over || !l->waiting)
		return;
	l->start_over = true;
	message_lost_while_waiting(locks_last_failed_log(l), why);
	waiter_cancel(locks_awaited_lock(l)->waiter);
}

/* --- the end of a wait ----------------------------------------------------- */

/* Copy the slot, the fencing token and the token of an acquired lock to the outcome. */
static void
copy_grant_to_outcome(struct outcome *o, const struct lock *lock)
{
	/* "-" means no slot, the usual case.  Skip strtol then, to save time: its first call costs
	 * two page faults. */
	o->slot = lock->slot[0] == '-' ? -1 : (int)strtol(lock->slot, NULL, 10);
	if (lock->fence_text[0] != '\0')
		o->fence = strtoll(lock->fence_text, NULL, 10);
	strcpy(o->token, lock->token);
}

/* This lock was acquired: renew it from now on.  Then request the next one, or call the handler
 * `acquired` if all are held.  But release all locks if too few replicas have confirmed this one
 * (--replicas), if another lock was lost, or if a signal has ended the wait. */
static void
hold_and_request_next(struct one_lock *one, bool replicas_failed)
{
	struct locks *l = one->all;
	int fd = quorum_get_lock_file_fd(one->client.quorum);

	/* A local: lock lasts while its file is open.  Let the front keep the file open, too, so
	 * that the lock stays held if the worker is killed.  This cannot be done earlier, since
	 * somebody may replace the file during the wait. */
	if (l->front != NULL && fd != -1)
		front_keep_file_open(l->front, fd);
	l->waiting = false;
	l->acquired_count++;
	one->needs_release = true;
	lease_start(one->lease, one->sent_at);
	if (replicas_failed || l->start_over || l->interrupted)
		locks_release(l, NULL);
	else if (l->acquired_count < l->count)
		locks_request_next(l);
	else {
		l->acquired_at = system_now();
		l->handlers->acquired(l->arg);
	}
}

/* For --replicas: `fault` is NULL if enough replicas have confirmed the lock, or says why not. */
static void
locks_on_replicas_result(void *arg, const struct fault *fault)
{
	struct one_lock *one = arg;
	struct outcome *o = one->all->outcome;

	if (fault != NULL && !one->all->interrupted) {
		o->kind = OUTCOME_ERROR;
		o->fault = *fault;
	}
	hold_and_request_next(one, fault != NULL);
}

static void
handle_acquired(struct one_lock *one, int64_t sent_at)
{
	const struct config *cfg = &one->cfg;
	struct locks *l = one->all;

	one->sent_at = sent_at;
	/* With ENDPOINT_NONE, the command runs without any lock (--on-unreachable run). */
	if (cfg->endpoint.kind != ENDPOINT_NONE) {
		l->outcome->any_acquired = true;
		if (one == l->first_key)
			copy_grant_to_outcome(l->outcome, &one->client.lock);
		message_acquired(&one->cfg.log, l->outcome->wait_ms,
		    cfg->ttl_ms, one->client.lock.fence_text);
	}
	if (cfg->replicas > 0)
		replicas_start_waiting(&one->replicas, cfg, one->client.quorum,
		    &one->client.lock, locks_on_replicas_result, one);
	else
		hold_and_request_next(one, false);
}

static void
locks_on_wait_ended(void *arg, enum waiter_end end, int64_t sent_at,
    const struct fault *fault)
{
	struct one_lock *one = arg;
	struct locks *l = one->all;
	struct outcome *o = l->outcome;
	const char *holder = waiter_holder_token_or_marker(one->waiter);

	loop_timer_clear(one->client.loop, &l->message_timer);
	log_erase_progress();
	o->retries += waiter_retry_count(one->waiter);
	o->wait_ms = system_now() - l->started_at;
	if (end != WAITER_DONE && holder[0] != '\0')
		holder_text_describe_with_time(holder, strlen(holder),
		    o->holder, sizeof(o->holder));
	switch (end) {
	case WAITER_ACQUIRED:
		handle_acquired(one, sent_at);
		return;
	case WAITER_DONE:
		o->kind = OUTCOME_SKIPPED;
		message_format_already_done(&o->fault,
		    one->cfg.every_ms > 0 ? "--every" : "--once", holder);
		break;
	case WAITER_SUPERSEDED:
		o->kind = OUTCOME_SUPERSEDED;
		message_format_superseded(&o->fault, o->holder);
		break;
	case WAITER_BUSY:
		o->kind = OUTCOME_BUSY;
		message_format_busy(&o->fault,
		    holder[0] != '\0' ? o->holder : "", fault);
		break;
	case WAITER_FAILED:
		o->kind = OUTCOME_ERROR;
		o->fault = *fault;
		break;
	case WAITER_CANCELED: /* by a signal, or by locks_start_over */
		l->waiting = false;
		locks_release(l, NULL);
		return;
	}
	/* This lock was not acquired, so release the locks that rlock already holds. */
	l->waiting = l->start_over = false;
	o->failed_key = one->cfg.key;
	locks_release(l, NULL);
}

/* --- during the wait ------------------------------------------------------- */

static void
locks_on_wait_event(void *arg, enum waiter_event event,
    const struct fault *fault)
{
	struct one_lock *one = arg;
	struct locks *l = one->all;

	switch (event) {
	case WAITER_NO_EXPIRY:
		message_no_expiry(&one->cfg.log,
		    waiter_holder_token_or_marker(one->waiter));
		break;
	case WAITER_WAITS:
		message_waiting(&one->cfg.log,
		    waiter_holder_token_or_marker(one->waiter));
		loop_timer_set(one->client.loop, &l->message_timer,
		    system_time_plus(l->started_at, MESSAGE_INTERVAL_MS));
		break;
	case WAITER_NOT_CONNECTED:
		message_retrying(&one->cfg.log, fault);
		break;
	case WAITER_DISCONNECTED:
		message_disconnected(&one->cfg.log, fault);
		break;
	case WAITER_RECONNECTED:
		message_reconnected(&one->cfg.log);
		break;
	case WAITER_POLLS:
		message_waiting_by_polling(&one->cfg.log, fault);
		break;
	}
}

static void
locks_show_waiting_time(void *arg)
{
	struct locks *l = arg;
	struct one_lock *one = locks_awaited_lock(l);
	int64_t now = system_now();

	message_show_waiting_time(&one->cfg.log,
	    waiter_holder_token_or_marker(one->waiter), now - l->started_at,
	    l->front != NULL ? l->front->job_group : getpgrp());
	loop_timer_set(one->client.loop, &l->message_timer,
	    system_time_plus(now, MESSAGE_INTERVAL_MS));
}

/* Handle a signal that arrives before the command has started.  A signal such as SIGTERM marks the
 * run as interrupted, and cancels the wait.  A signal such as SIGTSTP suspends rlock, but only
 * while rlock waits for a lock. */
void
locks_handle_signal(struct locks *l, int signal)
{
	enum signal_action action = signal_effect_on_self(signal);

	if (action == SIGNAL_TERMINATES && !l->interrupted) {
		l->interrupted = true;
		l->start_over = false;
		l->outcome->kind = OUTCOME_INTERRUPTED;
		l->outcome->signal = signal;
		if (l->waiting)
			waiter_cancel(locks_awaited_lock(l)->waiter);
	} else if (action == SIGNAL_PAUSES && l->waiting) {
		/* Suspend rlock, as for Ctrl-Z.  This blocks until rlock is resumed.  Then the loop
		 * runs all timers whose time has passed in the meantime. */
		log_erase_progress();
		if (l->front != NULL)
			front_suspend_and_wait(l->front, signal);
		else
			(void)terminal_suspend_self(signal, false);
	}
}

int
locks_make_waiter(struct one_lock *one)
{
	static const struct waiter_handlers handlers = {
		.ended = locks_on_wait_ended, .progress = locks_on_wait_event
	};
	struct client *c = &one->client;

	loop_timer_init(&one->all->message_timer, locks_show_waiting_time,
	    one->all);
	one->waiter = waiter_new(c->loop, &one->cfg, c->quorum, &c->lock,
	    &c->self, &handlers, one, &one->all->outcome->fault);
	return one->waiter == NULL ? -1 : 0;
}
