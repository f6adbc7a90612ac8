/* SPDX-License-Identifier: MIT */
/*
 * locks: renews the locks of a run, and releases them.  locks_wait.c acquires them.
 *
 * A lock is in doubt if no renewal has succeeded in time.
 */
#include "run/locks_private.h"

#include <stdlib.h>
#include <string.h>

#include "util/log.h"
#include "util/system.h"
#include "output/holder_text.h"
#include "output/messages.h"

struct loop *
locks_loop(const struct locks *l)
{
	return l->locks[0].client.loop;
}

/* --- the release ----------------------------------------------------------- */

/* Note in the outcome how long the locks were held, how often they were renewed, the least time
 * that was left of a lease, and, after a loss, who holds the lost lock now. */
static void
note_hold_time_and_renewals(const struct locks *l)
{
	struct outcome *o = l->outcome;
	const char *holder = lease_get_facts(l->affected->lease)->holder;
	int64_t margin_ms = INT64_MAX, ms;
	int i;

	o->hold_ms = system_now() - l->acquired_at;
	o->renewals = 0;
	for (i = 0; i < l->count; i++) {
		o->renewals += lease_get_facts(l->locks[i].lease)->renewals;
		ms = lease_get_facts(l->locks[i].lease)->margin_ms;
		margin_ms = ms < margin_ms ? ms : margin_ms;
	}
	o->margin_ms = margin_ms;
	if (holder[0] != '\0')
		holder_text_describe_with_time(holder, strlen(holder),
		    o->holder, sizeof(o->holder));
}

/*
 * Take the next step in releasing the locks.  Release the lock of the first -k once all other
 * locks are released.  After that, call the handler `ended`.  But if the locks were released
 * because one was lost while rlock waited for another, acquire them all again instead.
 *
 * The lock of the first -k comes last because its release also stores on the server whether the run
 * has succeeded.  If an earlier release finds its lock lost, the run is not a success.
 */
static void
continue_release(struct locks *l)
{
	int i;

	for (i = 0; i < l->count; i++)
		if (l->locks[i].needs_release && &l->locks[i] != l->first_key)
			return;
	if (l->first_key->needs_release) {
		lease_release(l->first_key->lease, &l->options);
		if (l->stopped_waiting)
			lease_stop_waiting_for_release(l->first_key->lease);
	} else if (l->start_over)
		loop_timer_set(locks_loop(l), &l->start_over_timer,
		    system_now());
	else {
		if (l->acquired_at != 0)
			note_hold_time_and_renewals(l);
		l->handlers->ended(l->arg);
	}
}

/* Begin to release all locks that are held.  `options` says what else a release does, such as
 * storing a success for --once.  It applies only to the lock of the first -k, and may be NULL. */
void
locks_release(struct locks *l, const struct release_options *options)
{
	int i;

	l->options =
	    options != NULL ? *options : (struct release_options) { 0 };
	for (i = 0; i < l->count; i++)
		if (l->locks[i].needs_release && &l->locks[i] != l->first_key)
			lease_release(l->locks[i].lease, NULL);
	continue_release(l);
}

/* A signal has told rlock to exit.  Still send the releases, but do not wait for the answers. */
void
locks_stop_waiting_for_release(struct locks *l)
{
	int i;

	l->stopped_waiting = true;
	for (i = 0; i < l->count; i++)
		lease_stop_waiting_for_release(l->locks[i].lease);
}

/* --- leases ---------------------------------------------------------------- */

static bool
any_in_doubt(const struct locks *l)
{
	int i;

	for (i = 0; i < l->count; i++)
		if (l->locks[i].in_doubt)
			return true;
	return false;
}

static void
locks_on_lease_event(void *arg, enum lease_event event)
{
	struct one_lock *one = arg;
	struct locks *l = one->all;
	bool all_held = l->acquired_at != 0, pass_on = all_held;

	if (event == LEASE_IN_DOUBT || event == LEASE_KILL_TIME ||
	    event == LEASE_LOST || event == LEASE_WAS_LOST) {
		l->affected = one;
		l->outcome->failed_key = one->cfg.key;
	}
	switch (event) {
	case LEASE_RENEWED:
		message_renewed(&one->cfg.log, lease_left_ms(one->lease));
		client_report_refusing_servers(&one->client);
		one->in_doubt = false;
		if (l->outcome->failed_key == one->cfg.key)
			l->outcome->failed_key = NULL;
		pass_on = all_held && !any_in_doubt(l);
		break;
	case LEASE_IN_DOUBT:
		one->in_doubt = true;
		if (!all_held)
			locks_start_over(l,
			    lease_not_renewed_reason(one->lease));
		break;
	case LEASE_KILL_TIME:
		break;
	case LEASE_LOST:
		if (!all_held)
			locks_start_over(l, NULL);
		break;
	case LEASE_WAS_LOST:
		/* The lock was already lost when rlock came to release it.  So the last release,
		 * which is for the first -k, must not store a success. */
		l->options.once_ms = 0;
		l->options.succeeded = false;
		if (l->options.outcome != NULL)
			l->options.outcome =
			    exit_status_outcome_word(OUTCOME_LOST, FAULT_NONE);
		one->needs_release = false;
		break;
	case LEASE_RELEASE_ENDED:
		one->needs_release = pass_on = false;
		break;
	}
	if (pass_on && l->handlers->lease_event != NULL)
		l->handlers->lease_event(l->arg, event);
	if (!one->needs_release)
		continue_release(l);
}

/* --- create and free ------------------------------------------------------- */

/* Give the lock a new waiter and a new lease, and free the old ones: they cannot be used twice. */
static int
replace_waiter_and_lease(struct one_lock *one)
{
	struct client *c = &one->client;

	/* Close this lock's connections first.  Their handlers still point to the old waiter or
	 * lease, so a connection that broke would use freed memory. */
	quorum_disconnect(c->quorum);
	waiter_free(one->waiter);
	one->waiter = NULL;
	lease_free(one->lease);
	one->in_doubt = false;
	one->lease = lease_new(c->loop, &one->cfg, c->quorum, &c->lock,
	    locks_on_lease_event, one);
	if (one->lease == NULL)
		return fault_set_no_memory(&one->all->outcome->fault);
	return locks_make_waiter(one);
}

/* A lock was lost while rlock was waiting for another one.  Now all are released, so begin
 * again, unless a signal such as SIGINT has interrupted the run. */
static void
locks_acquire_again(void *arg)
{
	struct locks *l = arg;
	int i;

	l->start_over = false;
	if (l->interrupted) { /* the signal arrived after the last release */
		l->handlers->ended(l->arg);
		return;
	}
	l->acquired_count = 0;
	l->outcome->failed_key = NULL;
	for (i = 0; i < l->count; i++) {
		if (replace_waiter_and_lease(&l->locks[i]) == -1) {
			l->handlers->ended(l->arg);
			return;
		}
	}
	locks_request_next(l);
}

/* Returns which -k, counted from 0, comes at `place` if the names are sorted.  All runs take their
 * locks in this order, so that two runs cannot deadlock. */
static int
get_key_at_sorted_position(const struct config *cfg, int place)
{
	int key, other, smaller;

	for (key = 0; key < cfg->key_count; key++) {
		smaller = 0;
		for (other = 0; other < cfg->key_count; other++)
			smaller += strcmp(config_get_key(cfg, other),
				       config_get_key(cfg, key)) < 0;
		if (smaller == place)
			break;
	}
	return key;
}

/* Prepare l->locks[i].  That array is sorted by the names of the locks, not in the order of -k. */
static int
prepare_lock(struct locks *l, int i)
{
	struct one_lock *one = &l->locks[i];
	struct fault *fault = &l->outcome->fault;
	int key = get_key_at_sorted_position(l->cfg, i);

	one->all = l;
	config_copy_for_lock(l->cfg, key, &one->cfg);
	if (key == 0)
		l->first_key = one;
	if (client_init(&one->client, &one->cfg, l->front,
		i == 0 ? NULL : locks_loop(l), fault) == -1)
		return -1;
	return replace_waiter_and_lease(one);
}

struct locks *
locks_new(const struct config *cfg, struct front *front,
    struct outcome *outcome, const struct locks_handlers *handlers, void *arg)
{
	struct locks *l = calloc(1, sizeof(*l));
	int i;

	if (l != NULL)
		l->locks = calloc((size_t)cfg->key_count, sizeof(*l->locks));
	if (l == NULL || l->locks == NULL) {
		free(l);
		fault_set_no_memory(&outcome->fault);
		return NULL;
	}
	l->cfg = cfg;
	l->front = front;
	l->outcome = outcome;
	l->handlers = handlers;
	l->arg = arg;
	l->count = cfg->key_count;
	loop_timer_init(&l->start_over_timer, locks_acquire_again, l);
	for (i = 0; i < l->count; i++) {
		if (prepare_lock(l, i) == -1) {
			locks_free(l);
			return NULL;
		}
	}
	l->affected = l->first_key;
	return l;
}

void
locks_free(struct locks *l)
{
	int i;

	if (l == NULL)
		return;
	/* Close the first client last, since the others use its loop. */
	for (i = l->count - 1; i >= 0; i--) {
		waiter_free(l->locks[i].waiter);
		lease_free(l->locks[i].lease);
		client_destroy(&l->locks[i].client);
	}
	free(l->locks);
	free(l);
}

void
locks_start_acquiring(struct locks *l)
{
	int i;

	l->started_at = system_now();
	for (i = 0; i < l->count; i++)
		l->locks[i].client.lock.first_asked_at = l->started_at;
	locks_request_next(l);
}

/* --- suspend and resume ---------------------------------------------------- */

/* Stop renewing while rlock is suspended (Ctrl-Z).  The leases may expire in the meantime, so each
 * lock counts as in doubt until it is renewed again. */
void
locks_suspend_renewals(struct locks *l)
{
	int i;

	for (i = 0; i < l->count; i++) {
		l->locks[i].in_doubt = true;
		lease_suspend_timers(l->locks[i].lease);
	}
}

/* rlock was suspended, and has been resumed.  Renew all locks at once, and then as usual. */
void
locks_resume_renewals(struct locks *l)
{
	int i;

	for (i = 0; i < l->count; i++)
		lease_resume_timers(l->locks[i].lease);
}

/* --- the locks and their leases -------------------------------------------- */

/* Returns the lock that the first -k on the command line names. */
const struct lock *
locks_lock_of_first_key(const struct locks *l)
{
	return &l->first_key->client.lock;
}

const struct lock *
locks_nth_in_name_order(const struct locks *l, int i)
{
	return i < l->count ? &l->locks[i].client.lock : NULL;
}

/* The times of the lease that expires first. */
struct lease_times
locks_earliest_times(const struct locks *l)
{
	struct lease_times first = lease_get_facts(l->locks[0].lease)->times,
			   other;
	int i;

	for (i = 1; i < l->count; i++) {
		other = lease_get_facts(l->locks[i].lease)->times;
		if (other.expires_at < first.expires_at)
			first = other;
	}
	return first;
}

/* The lease that was most recently lost or in doubt.  If none was, the lease of the first -k. */
const struct lease *
locks_last_failed_lease(const struct locks *l)
{
	return l->affected->lease;
}

/* The log whose lines name only the lock that was most recently lost or in doubt. */
const struct log *
locks_log_of_last_failed_lock(const struct locks *l)
{
	return &l->affected->cfg.log;
}
