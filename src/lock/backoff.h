/* SPDX-License-Identifier: MIT */
/*
 * backoff: how long rlock pauses between two tries, and how long a waiter waits for its lock.
 */
#ifndef RLOCK_BACKOFF_H
#define RLOCK_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

#include "options/config.h"

/* The pause after n failed renewals or releases, n >= 1: 50 ms, or TTL/20 if that is shorter,
 * and twice as long each time, up to TTL/10. */
int64_t backoff_lease_retry_ms(int64_t ttl_ms, int64_t n);

/* The pause after n failed tries to reach a server, n >= 1: 50 ms, and twice as long
 * each time, up to 1 s. */
int64_t backoff_connect_pause_ms(int64_t n);

/* Returns a pause that grows with each try: first_ms doubled n times, but at most max_ms. */
int64_t backoff_doubled_ms(int64_t first_ms, int64_t max_ms, int64_t n);

/* The caller sets cfg and started_at, the start of the wait.  All other fields begin as zeros. */
struct backoff {
	const struct config	*cfg;
	int64_t	 started_at;
	bool	 holder_seen;	/* the server has said that somebody holds the lock */
	bool	 queued;	/* the waiter has entered the queue at least once */
	int64_t	 failures;	/* failed tries and broken connections, since the
				   server last worked for ten seconds */
	int64_t	 working_since;	/* when the server first answered after the last
				   failure, or 0 if it has not answered yet */
	int64_t	 polls_in_a_row;
	int64_t	 polls_in_total;
};

/* Does the waiter try only once, as with -n? */
bool backoff_has_single_try(const struct backoff *b);

/* May the waiter try again after a failure?  Only a waiter with a single try can get false. */
bool backoff_may_retry(const struct backoff *b, int64_t now);

/*
 * The time at which the waiter gives up; INT64_MAX means never.
 *
 * With -w LIMIT, the waiter gives up after LIMIT.  Without -w, it gives up after
 * --connect-timeout, but once the server has said that somebody holds the lock, only a limit
 * on the retries (-r) can end the wait.
 *
 * With -n, the waiter tries only once, so it needs no such time, and the result is INT64_MAX.
 * But if --connect-timeout was given as well, the waiter tries for that long to reach a server
 * that is just starting.
 *
 * With -r N, the waiter waits for at most as long as the pauses before N retries take, unless
 * `ignore_retry_limit` is set.  Set it if the waiter polls, that is, asks again after each pause
 * because it cannot rely on being notified.  backoff_count_poll_and_get_pause then counts the
 * retries instead.
 */
int64_t backoff_wait_ends_at(const struct backoff *b, bool ignore_retry_limit);

/* Note that the server has answered.  It counts as working until the next failure. */
void backoff_note_server_works(struct backoff *b, int64_t now);

/* Has a try failed, or a connection broken, and has the server not answered since then? */
bool backoff_last_try_failed(const struct backoff *b);

/*
 * Count a failed try, or a connection that broke, and return the pause in ms before the next try.
 *
 * The pauses get longer with each failure.  They only start short again after the server has
 * worked for ten seconds.  One answer is not enough for that, since a firewall may close every
 * new connection after its first answer.
 */
int64_t backoff_count_failure_and_get_pause(struct backoff *b, int64_t now);

/* Count a poll, that is, another try for a busy lock by a waiter that cannot rely on being
 * notified.  Returns the pause in ms before that try, or -1 if -r allows no more retries. */
int64_t backoff_count_poll_and_get_pause(struct backoff *b);

#endif
