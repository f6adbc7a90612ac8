/* SPDX-License-Identifier: MIT */
/*
 * backoff: how long rlock pauses before it asks again, after a failure or for a busy lock.
 */
#ifndef RLOCK_BACKOFF_H
#define RLOCK_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

#include "options/config.h"

/* The pause after n failed renewals or releases, n >= 1: 50 ms, or TTL/20 if that is shorter,
 * and twice as long each time, up to TTL/10 or 1 s. */
int64_t backoff_lease_retry_ms(int64_t ttl_ms, int64_t n);

/* The pause after n failed tries to reach a server, n >= 1: 50 ms, and twice as long
 * each time, up to 1 s. */
int64_t backoff_connect_pause_ms(int64_t n);

/* Returns a pause that grows with each try: first_ms doubled n times, but at most max_ms. */
int64_t backoff_doubled_ms(int64_t first_ms, int64_t max_ms, int64_t n);

/* Return a random time from ms/2 to ms, so that many waiters do not all ask at once. */
int64_t backoff_randomize(int64_t ms);

/* What a waiter's pauses depend on.  All fields but cfg begin as zeros.  The waiter itself sets
 * `queued`, and resets polls_in_a_row when it can rely on being notified again. */
struct backoff {
	const struct config	*cfg;
	bool	 queued;	/* the waiter has entered the queue at least once */
	int64_t	 failures;	/* failed tries and broken connections, since the
				   server last worked for ten seconds */
	int64_t	 working_since;	/* when the server first answered after the last
				   failure, or 0 if it has not answered yet */
	int64_t	 stalled_at;	/* the last failure if it was a stall, or 0 */
	int64_t	 stalled_ms;	/* backoff_stalled_ms at the last failure */
	int64_t	 polls_in_a_row; /* the pause doubles with each of these tries */
	int64_t	 polls_in_total; /* -r limits this number */
};

/* Note that the server has answered.  It counts as working until the next failure. */
void backoff_note_server_works(struct backoff *b, int64_t now);

/* Has a try failed, or a connection broken, and has the server not answered since then? */
bool backoff_last_try_failed(const struct backoff *b);

/* Count a failed try, or a connection that broke.  is_stall is as in struct fault. */
void backoff_count_failure(struct backoff *b, bool is_stall, int64_t now);

/* The number of failures since the server last worked for ten seconds.  One answer is not enough,
 * since a firewall may close every new connection after its first answer. */
int64_t backoff_recent_failures(const struct backoff *b, int64_t now);

/* For how long the server has stalled since it last worked.  Other failures suspend this count, but
 * do not reset it, because an overloaded server also drops connections. */
int64_t backoff_stalled_ms(const struct backoff *b, int64_t now);

/* Count a poll, that is, another try for a busy lock by a waiter that cannot rely on being
 * notified.  Returns the pause in ms before that try, or -1 if -r allows no more retries. */
int64_t backoff_count_poll_and_get_pause(struct backoff *b);

/*
 * A waiter is notified when it is granted the lock, but not when a lease expires.  So a waiter in
 * the queue also asks again from time to time, and this function returns the pause before that.
 * These requests do not count as retries for -r.  The holder's lease expires in left_ms, or never
 * if that is -1.  `rank` is the number of waiters ahead, and jitter a random number from 0 to 99.
 *
 * A waiter asks about every 5 seconds, or less often if more than 125 others are ahead.  If the
 * lease expires sooner, the first waiter asks then, and the others shortly after that, since the
 * waiters ahead may all be dead.
 */
int64_t backoff_pause_in_queue_ms(int64_t left_ms, int64_t rank, uint32_t jitter);

#endif
