/* SPDX-License-Identifier: MIT */
#include "lock/backoff.h"

#include "util/holder_token.h"
#include "util/system.h"

/* When the connection of a waiter in the queue breaks, the waiter first pauses for up to this
 * long.  The server may have restarted and forgotten the lock.  The holder connects again
 * without a pause, so it has time to notice the loss before a waiter acquires the lock. */
#define RECONNECT_MS 100

/* A waiter pauses longer after each failed try or broken connection.  After the server has
 * worked for this long, the pauses start short again. */
#define WORKING_MS 10000

/* Returns first_ms doubled n times, but at most max_ms. */
int64_t
backoff_doubled_ms(int64_t first_ms, int64_t max_ms, int64_t n)
{
	int64_t pause = first_ms;

	while (n-- > 0 && pause < max_ms)
		pause *= 2;
	return pause < max_ms ? pause : max_ms;
}

/* The pause before the next try, after a renewal or release has failed n times in a row. */
int64_t
backoff_lease_retry_ms(int64_t ttl_ms, int64_t n)
{
	return backoff_doubled_ms(ttl_ms / 20 < 50 ? ttl_ms / 20 : 50,
	    ttl_ms / 10, n - 1);
}

/* Returns the pause before the next try, after n tries in a row have failed to reach a server. */
int64_t
backoff_connect_pause_ms(int64_t n)
{
	return backoff_doubled_ms(50, 1000, n - 1);
}

/* Has the user told rlock not to wait for a busy lock (-n, -w 0 or -r 0)? */
bool
backoff_has_single_try(const struct backoff *b)
{
	return config_wait_limit_ms(b->cfg) == 0;
}

/* Return the time at which the waiter gives up, or TIME_NEVER.  Until the server has said that the
 * lock is busy, the limit is -w or, without -w, --connect-timeout.  After that, it is -w or the
 * time that the retries of -r would take, whichever is shorter; with ignore_retry_limit, only -w
 * counts.  A single try (-n) has a limit only for reaching the server, and only if the user has set
 * --connect-timeout. */
int64_t
backoff_wait_ends_at(const struct backoff *b, bool ignore_retry_limit)
{
	int64_t limit = ignore_retry_limit || !b->holder_seen ?
	    b->cfg->wait_ms :
	    config_wait_limit_ms(b->cfg);

	if (limit == CONFIG_FOREVER && !b->holder_seen)
		limit = b->cfg->connect_timeout_ms;
	if (backoff_has_single_try(b))
		limit = b->holder_seen || b->cfg->nonblock_connect_ms == 0 ?
		    CONFIG_FOREVER :
		    b->cfg->nonblock_connect_ms;
	return limit == CONFIG_FOREVER ? TIME_NEVER :
					 system_time_plus(b->started_at, limit);
}

/*
 * May the waiter try again after a failure?  With a single try (-n), it may do so only to reach the
 * server, within a --connect-timeout that the user has set.  Other waiters always may: this
 * function does not check their deadline.
 */
bool
backoff_may_retry(const struct backoff *b, int64_t now)
{
	return !backoff_has_single_try(b) ||
	    (!b->holder_seen &&
		now < b->started_at + b->cfg->nonblock_connect_ms);
}

/* Return a random time from ms/2 to ms, so that many waiters do not all ask at once. */
static int64_t
randomize_pause(int64_t ms)
{
	int64_t half = ms / 2 < UINT32_MAX ? ms / 2 : UINT32_MAX - 1;

	return ms - system_random_below((uint32_t)half + 1);
}

/* Note since when the server has been answering.  If it goes on for WORKING_MS without a failure,
 * the pauses after failures start short again. */
void
backoff_note_server_works(struct backoff *b, int64_t now)
{
	if (b->working_since == 0)
		b->working_since = now;
}

/* Has there been a failure, and has the server not worked again since then? */
bool
backoff_last_try_failed(const struct backoff *b)
{
	return b->failures > 0 && b->working_since == 0;
}

/* Count a failed try or a broken connection, and return the pause in ms before the next try. */
int64_t
backoff_count_failure_and_get_pause(struct backoff *b, int64_t now)
{
	if (b->working_since != 0 && now - b->working_since >= WORKING_MS)
		b->failures = 0;
	b->working_since = 0;
	b->failures++;
	return randomize_pause(b->queued && b->failures == 1 ?
		RECONNECT_MS :
		backoff_connect_pause_ms(b->failures));
}

/* Count another try for a busy lock.  Return the pause in ms before that try, or -1 if the retries
 * that --retries allows are used up. */
int64_t
backoff_count_poll_and_get_pause(struct backoff *b)
{
	if (b->cfg->retries != CONFIG_FOREVER &&
	    b->polls_in_total >= b->cfg->retries)
		return -1;
	b->polls_in_total++;
	return randomize_pause(backoff_doubled_ms(b->cfg->retry_delay_ms,
	    b->cfg->retry_max_ms, b->polls_in_a_row++));
}
