/* SPDX-License-Identifier: MIT */
/*
 * wait_limit: how long a run may wait for its lock, according to -n, -w, -r and --connect-timeout.
 *
 * The parameter wait_ms is the time of -w, or what is left of it.
 * The parameter holder_seen is true once the server has said that somebody holds the lock.
 */
#ifndef RLOCK_WAIT_LIMIT_H
#define RLOCK_WAIT_LIMIT_H

#include <stdint.h>

#include "util/fault.h"
#include "options/config.h"

/*
 * The longest time that a run waits for the lock.  It is the shortest of the
 * times that -n, -w and -r allow.  For -r N, it is the sum of N pauses, one before
 * each retry.  CONFIG_FOREVER means no limit, and 0 means to ask only once.
 */
int64_t wait_limit_ms(const struct config *cfg, int64_t wait_ms);

/* Does the run try only once (-n, -w 0 or -r 0)? */
bool wait_limit_is_single_try(const struct config *cfg, int64_t wait_ms);

/*
 * The time at which a waiter that has begun at started_at gives up, or TIME_NEVER.
 *
 * With -w LIMIT, the waiter gives up after LIMIT.  Without -w, it gives up after
 * --connect-timeout, but once the server has said that somebody holds the lock, only a limit
 * on the retries (-r) can end the wait.
 *
 * With --every, wait_ms is by default the rest of the period.  Until the server has said that
 * somebody holds the lock, the waiter then gives up after two minutes at most.
 *
 * With -n, the waiter tries only once, so it needs no such time.  But if --connect-timeout was
 * given as well, the waiter tries for that long to reach a server that is just starting.
 *
 * Once the server has said that somebody holds the lock, -r N limits the wait to the sum of the
 * pauses before N retries, unless `ignore_retry_limit` is set.  Set it if the waiter polls, that
 * is, asks again after each pause because it cannot rely on being notified.  Such a waiter counts
 * its retries instead.
 */
int64_t wait_limit_ends_at(const struct config *cfg, int64_t wait_ms, int64_t started_at, bool holder_seen,
    bool ignore_retry_limit);

/* May a waiter that has waited for waited_ms retry after a failure?  With a single try (-n), it may
 * only retry to reach the server, within a --connect-timeout that the user has set.  For any other
 * waiter this returns true, and the caller has to check wait_limit_ends_at. */
bool wait_limit_allows_retry(const struct config *cfg, int64_t wait_ms, int64_t waited_ms, bool holder_seen);

/* Is this fault worth another try while time is left?  If the server refuses writes, rlock retries
 * only with -w, because a server rarely accepts them again within --connect-timeout. */
bool wait_limit_is_worth_retry(const struct config *cfg, const struct fault *fault);

#endif
