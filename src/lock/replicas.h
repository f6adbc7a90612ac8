/* SPDX-License-Identifier: MIT */
/*
 * replicas: for --replicas N: after the lock was acquired, waits until N replicas have it.  If
 * the server then fails, and one of them takes its place, the lock is still there.
 */
#ifndef RLOCK_REPLICAS_H
#define RLOCK_REPLICAS_H

#include "util/fault.h"
#include "options/config.h"
#include "protocol/question.h"
#include "lock/client.h"

/* fault is NULL if enough replicas have the lock. */
typedef void (*replicas_fn)(void *arg, const struct fault *fault);

struct replicas {
	const struct config	*cfg;
	struct backend		*backend;
	struct lock		*lock;
	replicas_fn		 fn;
	void			*arg;
	const char		*words[4];	/* the command "WAIT COUNT MS", and NULL */
	char			 count_text[24], ms_text[24];
};

/*
 * Start to wait for the replicas.  This renews the lock, and replaces the handlers of the backend.
 * The loop calls fn once, with the result.  All pointers have to stay valid until then.
 */
void replicas_start_waiting(struct replicas *r, struct client *client,
    replicas_fn fn, void *arg);

#endif
