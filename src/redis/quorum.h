/* SPDX-License-Identifier: MIT */
/*
 * quorum: asks several independent servers as if they were one.  It asks all of them at
 * once, each with a time limit of its own.  The answer of a majority counts.  Only a release
 * waits for the other servers, too.  If there is only one server, quorum calls redis/server.
 *
 * If no majority grants the lock, quorum releases it on the servers that have granted it.
 * If a majority does, quorum later acquires the lock on the other servers, too: with each
 * renewal, and a second after the lock was acquired, if another run had it there.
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

/* Prepare to ask the servers of cfg, which has to outlive the quorum.  Returns NULL and a
 * fault if there is no memory, or if the directory of local locks cannot be used. */
struct quorum *quorum_new(struct loop *loop, const struct config *cfg,
    const char *conn_name, struct fault *fault);
void quorum_free(struct quorum *q);

/* Call these handlers from now on.  Answers to earlier questions are not reported. */
void quorum_set_handlers(struct quorum *q, const struct server_handlers *handlers,
    void *arg);

/*
 * Ask the servers to do op with this lock.  The loop then calls the handler `answer` or
 * `failed`.  With several servers, a lock can only be exclusive, and op can only acquire
 * it, renew it, release it or read its status.  The time limits are as for server_ask.
 * But each of several servers has at most lease_times_vote_timeout_ms, which includes connecting.
 *
 * Several servers have no common queue, so every way to acquire the lock works like
 * LOCK_ACQUIRE_NOW.  If the answer is that somebody else holds the lock, some servers may have
 * granted it to this run, and quorum is still releasing it there.  The next try needs a new
 * token: with the old one, this release could remove the lock that the next try acquires.
 *
 * If the handler `failed` gets SERVER_TIMEOUT, the answers do not decide the result.
 */
void quorum_ask(struct quorum *q, struct lock *lock, enum lock_op op,
    int64_t limit_ms, bool limit_covers_connect);

/* Like quorum_ask, for `count` locks at once.  With several servers, count must be 1, and each
 * server has limit_ms, not lease_times_vote_timeout_ms. */
void quorum_ask_about_locks(struct quorum *q, struct lock *locks, size_t count,
    enum lock_op op, int64_t limit_ms);

/*
 * Why a server refuses to vote, for example because of a wrong password.  A majority works
 * without this server, but the user should know.  Each call returns the fault of another
 * server, and at last NULL.  If the last request has failed, the message about that gives the
 * reason, so this function returns NULL at once.
 */
const struct fault *quorum_next_refusal(struct quorum *q);

/*
 * With one server, quorum_lock_fd calls server_lock_fd of redis/server.h, and so on.
 *
 * With several servers, quorum_answered_last_login always returns true.
 * quorum_release_fast_if_unanswered does nothing, since every release begins with the short script
 * if a request for the lock has no answer yet.  quorum_release_and_disconnect closes only
 * connections on which a request for the lock has failed.
 */
int quorum_lock_fd(const struct quorum *q);
const char *quorum_timeout_reason(const struct quorum *q);
bool quorum_answered_last_login(const struct quorum *q);
bool quorum_request_was_sent(const struct quorum *q);
void quorum_release_fast_if_unanswered(struct quorum *q, const struct lock *lock);
void quorum_release_and_disconnect(struct quorum *q, const struct lock *lock);
void quorum_disconnect(struct quorum *q);
void quorum_cancel_question(struct quorum *q);

#endif
