/* SPDX-License-Identifier: MIT */
/*
 * backoff: how long a waiter waits for its lock, and how long it pauses between two tries.
 */
#ifndef RLOCK_BACKOFF_H
#define RLOCK_BACKOFF_H

#include <stdbool.h>
#include <stdint.h>

#include "options/config.h"

struct backoff {
	const struct config	*cfg;
	int64_t	 started_at;
	bool	 holder_seen;	/* the server has said that somebody holds the lock */
	bool	 queued;	/* the waiter has entered the queue at least once */
	int64_t	 failures;	/* tries without an answer and connections that
				   broke, since the server last worked for a while */
	int64_t	 working_since;	/* the first answer after the last failure; 0: there
				   was none yet */
	int64_t	 polls_in_a_row;
	int64_t	 polls_in_total;
};

void backoff_init(struct backoff *b, const struct config *cfg,
    int64_t started_at);

/* Does the user want only one try, as with -n? */
bool backoff_has_single_try(const struct backoff *b);

/* A try got no answer.  May there be another one? */
bool backoff_may_retry(const struct backoff *b, int64_t now);

/*
 * The time at which the waiter gives up; INT64_MAX means never.  `polling` says whether the waiter
 * polls, that is, asks again after each pause, since it gets no messages from the server.
 *
 * With -w LIMIT, this is after LIMIT.  Without -w, the waiter gives up after --connect-timeout
 * if the server has never answered, and otherwise never.
 *
 * With -n, the waiter does not wait for the lock.  But if --connect-timeout was given as well,
 * it waits that long for a server that is just starting.
 *
 * With -r N, a waiter that polls gives up after N more tries, which
 * backoff_pause_if_polls_left_ms counts.  A waiter that does not poll waits for as long as N tries
 * with their pauses would take.
 */
int64_t backoff_wait_ends_at(const struct backoff *b, bool ignore_retry_limit);

/* The server has answered, so it works from now on, until the next failure. */
void backoff_note_working_since(struct backoff *b, int64_t now);

/* Has the server not answered since the last failure? */
bool backoff_last_try_failed(const struct backoff *b);

/*
 * Count a try without an answer, or a connection that broke, and return the pause before the
 * next try.
 *
 * The pauses get longer with each failure.  They only start short again after the server has
 * worked for ten seconds.  One answer is not enough for that, since a firewall may close every
 * new connection after its first answer.
 */
int64_t backoff_pause_after_failure_ms(struct backoff *b, int64_t now);

/* Count a poll, and return the pause before it, or -1 if -r allows no more polls. */
int64_t backoff_pause_if_polls_left_ms(struct backoff *b);

#endif
