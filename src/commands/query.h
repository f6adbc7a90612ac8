/* SPDX-License-Identifier: MIT */
/*
 * query: sends a request to a server, and waits for the answer.  This is for actions such as
 * --status or --release, which neither run a command nor wait for a lock.
 */
#ifndef RLOCK_QUERY_H
#define RLOCK_QUERY_H

#include "util/fault.h"
#include "protocol/request.h"
#include "protocol/answer.h"
#include "util/loop.h"
#include "redis/quorum.h"
#include "options/config.h"

/* Receives the answer to a query.  Returns 0, or -1 with a fault to make the query fail. */
typedef int (*query_fn)(void *arg, const struct answer *answer,
    struct fault *fault);

/*
 * Send the request `op` for this lock, wait for the answer, and call fn with it.
 *
 * If the server is unreachable, or says that it cannot answer now, the request is repeated for
 * up to --connect-timeout.  After the login, rlock waits up to --command-timeout for the answer.
 * LOCK_BREAK (--break), which takes the lock from any holder, is not repeated if its answer was
 * lost: the first request may have worked, and a second one would take it from the next holder.
 *
 * If the server answers with another error, the query fails.  The exception is LOCK_REDIS_COMMAND,
 * which sends an arbitrary command: every error reply to it is passed to fn as an answer.
 *
 * Returns 0, or -1 with a fault.  *signal is the signal, such as SIGTERM, that has ended the
 * query, or 0.
 */
int query_run(struct loop *loop, const struct config *cfg,
    struct quorum *quorum, struct lock *lock, enum lock_op op, query_fn fn,
    void *arg, int *signal, struct fault *fault);

/*
 * Like query_run, but for up to SERVER_BATCH_MAX locks, with all requests sent at once.  fn is
 * called once for each lock, in the order of the array.  If fn returns -1, the query fails at once.
 */
int query_run_each(struct loop *loop, const struct config *cfg,
    struct quorum *quorum, struct lock *locks, size_t count, enum lock_op op,
    query_fn fn, void *arg, int *signal, struct fault *fault);

#endif
