/* SPDX-License-Identifier: MIT */
/*
 * local_server: takes the place of a server for a lock that is a file of this host (local:).
 * It takes the same questions as a server, and gives the same answers.  It also reports when
 * the lock may have become free.
 */
#ifndef RLOCK_LOCAL_SERVER_H
#define RLOCK_LOCAL_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/fault.h"
#include "protocol/request.h"
#include "util/loop.h"
#include "protocol/answer.h"
#include "options/endpoint.h"

struct local_server;

struct local_server_handlers {
	/* The answer for one lock.  The handler has to free it with answer_free_status_and_names. */
	void	(*answer)(void *arg, struct answer *answer);
	/* The lock that this run waits for may have become free. */
	void	(*change)(void *arg);
};

/*
 * Open the directory of the endpoint, which is an ENDPOINT_LOCAL.  If it is an ENDPOINT_NONE,
 * the run goes on without a lock: every request for one is granted at once, and excludes
 * nobody.  Returns NULL and a fault if the directory cannot be used, or if there is no memory.
 */
struct local_server *local_server_new(struct loop *loop,
    const struct endpoint *endpoint,
    const struct local_server_handlers *handlers, void *arg,
    struct fault *fault);

/* Are the lock files of this ENDPOINT_LOCAL in a /tmp that only one systemd service sees
 * (PrivateTmp=yes)?  Then the locks do not exclude other programs. */
bool local_server_in_private_tmp(const struct endpoint *endpoint);

/* Close the file of the lock.  This releases it, unless another process has the file open. */
void local_server_free(struct local_server *l);

/*
 * Do op for each of the locks, for example acquire it.  The loop calls the handler `answer`
 * once for each.  The file of a lock that is to be acquired is opened before this function
 * returns, so that local_server_lock_fd can return its descriptor.
 */
void local_server_ask(struct local_server *l, struct lock *locks, size_t count,
    enum lock_op op);

/* Drop the question of the last local_server_ask, if the loop has not answered it yet. */
void local_server_cancel_question(struct local_server *l);

/* Release the lock before this function returns, if it is held.  No handler is called. */
void local_server_release_now(struct local_server *l, const struct lock *lock);

/* The open file that holds the lock, or will hold it when it is acquired; or -1.  The lock is
 * held for as long as any process has this file open. */
int local_server_lock_fd(const struct local_server *l);

#endif
