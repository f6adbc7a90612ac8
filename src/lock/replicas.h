/* SPDX-License-Identifier: MIT */
/*
 * replicas: for --replicas N: after the lock was acquired, waits until N replicas have it.  If
 * the server then fails, and one of them takes its place, the lock is still there.
 */
#ifndef RLOCK_REPLICAS_H
#define RLOCK_REPLICAS_H

#include "util/fault.h"
#include "protocol/request.h"
#include "redis/quorum.h"
#include "options/config.h"

/* fault is NULL if enough replicas have the lock. */
typedef void (*replicas_fn)(void *arg, const struct fault *fault);

struct replicas {
	const struct config	*cfg;
	struct quorum		*quorum;
	struct lock		*lock;
	replicas_fn		 fn;
	void			*arg;
};

/*
 * Renew the lock, and then ask the server with WAIT how many replicas have received the renewal,
 * and thus the lock.  Each request has the same timeout as any renewal.  The loop calls fn once,
 * with the result.  All pointers have to stay valid until then.
 */
void replicas_start_waiting(struct replicas *r, const struct config *cfg,
    struct quorum *quorum, struct lock *lock, replicas_fn fn, void *arg);

#endif
