/* SPDX-License-Identifier: MIT */
/*
 * quorum: asks several independent servers as if they were one.  It asks all of them at once,
 * each with a time limit of its own.  The answer of a majority counts, and quorum does not
 * wait for the other servers.  If there is only one server, quorum calls redis/server.
 *
 * If no majority grants the lock, quorum releases it on the servers that have.  If one
 * does, it also acquires the lock on the servers that do not have it: with each renewal, and a
 * second after the lock was acquired, if another run had it there.
 */
#ifndef RLOCK_QUORUM_H
#define RLOCK_QUORUM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/fault.h"
#include "protocol/request.h"
#include "util/loop.h"
#include "redis/server.h"
#include "options/config.h"

struct quorum;

/* These functions work like those of the same names in redis/server.h, for all servers of
 * cfg. */
struct quorum *quorum_new(struct loop *loop, const struct config *cfg,
    const char *conn_name, struct fault *fault);
void quorum_free(struct quorum *q);
void quorum_set_handlers(struct quorum *q, const struct server_handlers *handlers,
    void *arg);

/*
 * With several servers, a lock can only be exclusive, and op can only acquire it, renew it,
 * release it or read its status.
 *
 * There is no queue, so every way to acquire the lock works like LOCK_ACQUIRE_NOW.  If the
 * answer is that somebody else holds the lock, quorum is releasing it on the servers that have
 * granted it.  So the next try needs a new token.  SERVER_TIMEOUT means that no majority has
 * answered.
 */
void quorum_ask(struct quorum *q, struct lock *lock, enum lock_op op,
    int64_t limit_ms, bool limit_covers_connect);

/* With several servers, count must be 1. */
void quorum_ask_each(struct quorum *q, struct lock *locks, size_t count,
    enum lock_op op, int64_t limit_ms);

/*
 * Why a server refuses to vote, for example because of a wrong password.  A majority works
 * without this server, but the user should know.  Each call returns the fault of another
 * server, and at last NULL.
 */
const struct fault *quorum_next_refusal(struct quorum *q);

/* These functions, too, work like those of the same names in redis/server.h.  But with several
 * servers, quorum_release_and_disconnect closes only the connections that do not answer. */
int quorum_lock_fd(const struct quorum *q);
const char *quorum_timeout_reason(const struct quorum *q);
bool quorum_answered_last_login(const struct quorum *q);
bool quorum_request_was_sent(const struct quorum *q);
void quorum_release_fast_if_unanswered(struct quorum *q, const struct lock *lock);
void quorum_release_and_disconnect(struct quorum *q, const struct lock *lock);
void quorum_disconnect(struct quorum *q);
void quorum_cancel_question(struct quorum *q);

#endif
