/* SPDX-License-Identifier: MIT */
/*
 * locks_wait: acquires the locks, one after the other.  It shows how long rlock has been
 * waiting, and notes in the outcome how the wait has ended.
 *
 * This code runs in the worker, a child of the process that the user has started.  That parent, the
 * front, passes signals on, and kills the command if the worker dies or hangs.
 */
#include "run/locks_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/log.h"
#include "util/system.h"
#include "options/wait_limit.h"
#include "output/holder_text.h"
#include "output/messages.h"
#include "process/terminal.h"

/* How often to update the message about the wait. */
#define MESSAGE_INTERVAL_MS 1000

/* Returns the lock for which rlock is waiting.  Call this only if l->waiting is set. */
static struct one_lock *
get_awaited_lock(const struct locks *l)
{
	return &l->locks[l->acquired_count];
}

void
locks_request_next(struct locks *l)
{
	int64_t waited_ms = system_now() - l->started_at;
	struct one_lock *one = &l->locks[l->acquired_count];
	int64_t limit_ms =
	    l->count == 1 ? l->cfg->wait_ms : wait_limit_ms(l->cfg);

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
	message_lost_while_waiting(locks_log_of_last_failed_lock(l), why);
	waiter_cancel(get_awaited_lock(l)->waiter);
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
hold_and_continue_or_release(struct one_lock *one, bool replicas_failed)
{
	struct locks *l = one->all;
	int fd = quorum_get_lock_file_fd(one->client.quorum);

	/* With the URL "local:", the lock is held as long as its file is open.  Let the front keep
	 * the file open, too, so that the lock stays held if the worker is killed.  This cannot be
	 * done earlier, since somebody may replace the file during the wait. */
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
	hold_and_continue_or_release(one, fault != NULL);
}

/* The wait for this lock has ended.  Note in the outcome how long rlock waited, and for whom. */
static void
note_end_of_wait(struct one_lock *one)
{
	struct locks *l = one->all;
	struct outcome *o = l->outcome;
	const char *holder = waiter_holder_token(one->waiter);

	loop_timer_clear(one->client.loop, &l->message_timer);
	log_erase_progress();
	o->retries += waiter_retry_count(one->waiter);
	o->wait_ms = system_now() - l->started_at;
	if (holder[0] != '\0')
		holder_text_describe_with_time(holder, strlen(holder),
		    o->holder, sizeof(o->holder));
}

static void
locks_on_acquired(void *arg, int64_t sent_at)
{
	struct one_lock *one = arg;
	const struct config *cfg = &one->cfg;
	struct locks *l = one->all;

	note_end_of_wait(one);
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
		hold_and_continue_or_release(one, false);
}

/* This lock was not acquired, so release the locks that rlock already holds. */
static void
locks_on_waiter_gave_up(void *arg, enum outcome_kind end,
    const struct fault *why)
{
	struct one_lock *one = arg;
	struct locks *l = one->all;

	note_end_of_wait(one);
	l->waiting = false;
	/* OUTCOME_INTERRUPTED means that the wait was canceled, so keep the outcome.  After a
	 * signal, the outcome is already set.  After locks_start_over, the run goes on. */
	if (end != OUTCOME_INTERRUPTED) {
		l->outcome->kind = end;
		l->outcome->fault = *why;
		l->outcome->failed_key = one->cfg.key;
		l->start_over = false;
	}
	locks_release(l, NULL);
}

/* --- during the wait ------------------------------------------------------- */

/* Somebody else holds the lock.  From now on, show how long rlock has been waiting. */
static void
locks_on_waiter_waits(void *arg)
{
	struct one_lock *one = arg;

	loop_timer_set(one->client.loop, &one->all->message_timer,
	    system_time_plus(one->all->started_at, MESSAGE_INTERVAL_MS));
}

static void
locks_show_waiting_time(void *arg)
{
	struct locks *l = arg;
	struct one_lock *one = get_awaited_lock(l);
	int64_t now = system_now();

	message_show_waiting_time(&one->cfg.log,
	    waiter_holder_token(one->waiter), now - l->started_at,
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
	enum signal_action action = system_signal_effect(signal);

	if (action == SIGNAL_TERMINATES && !l->interrupted) {
		l->interrupted = true;
		l->start_over = false;
		l->outcome->kind = OUTCOME_INTERRUPTED;
		l->outcome->signal = signal;
		if (l->waiting)
			waiter_cancel(get_awaited_lock(l)->waiter);
	} else if (action == SIGNAL_SUSPENDS && l->waiting) {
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
		.acquired = locks_on_acquired,
		.gave_up = locks_on_waiter_gave_up,
		.waits = locks_on_waiter_waits,
	};
	struct client *c = &one->client;

	loop_timer_init(&one->all->message_timer, locks_show_waiting_time,
	    one->all);
	one->waiter = waiter_new(c->loop, &one->cfg, c->quorum, &c->lock,
	    &c->self, &handlers, one, &one->all->outcome->fault);
	return one->waiter == NULL ? -1 : 0;
}
