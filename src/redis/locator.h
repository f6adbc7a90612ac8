/* SPDX-License-Identifier: MIT */
/*
 * locator: knows where the primary of a lock is.  A fixed address says so
 * itself.  Sentinels have to be asked, before the first request and after each
 * one that matters.  The servers of a cluster have to be asked once, and then
 * redirect a request that reaches the wrong one.
 */
#ifndef RLOCK_LOCATOR_H
#define RLOCK_LOCATOR_H

#include <stdbool.h>
#include <stdint.h>

#include "util/fault.h"
#include "util/loop.h"
#include "options/config.h"
#include "backend/backend.h"
#include "redis/conn.h"
#include "redis/redirect.h"

struct locator;

/* The result of locator_ask. */
enum location {
	LOCATION_FOUND,		/* locator_plan leads to the primary */
	LOCATION_MOVED,		/* the same, but the Sentinels have replaced the
				   primary that it led to before */
	LOCATION_SWITCHING,	/* a replica is being promoted, so whatever the
				   old primary accepts now may be lost */
	LOCATION_UNCONFIRMED,	/* no Sentinel has answered; the address stays */
	LOCATION_FAILED		/* there is no address, and a fault says why */
};

typedef void (*locator_fn)(void *arg, enum location where,
    const struct fault *fault);

/* What the way to the primary is like. */
struct locator_traits {
	bool	 searches;	/* locator_ask has to precede each connection */
	bool	 confirms;	/* a former primary goes on answering, so an
				   answer counts only after locator_ask */
	bool	 redirects;	/* errors such as MOVED are to be followed */
};

/* Nothing is sent yet.  All pointers have to outlive the result, which is NULL
 * if there is no memory. */
struct locator *locator_new(struct loop *loop, const struct config *cfg,
    const struct endpoint *url, const char *conn_name, locator_fn fn, void *arg);
void locator_free(struct locator *l);

const struct locator_traits *locator_traits(const struct locator *l);

/* Ask where the primary of `key` is; Sentinels after delay_ms.  The caller's
 * request has request_ms for its answer.  The loop calls fn.  Returns 0, or -1
 * and a fault. */
int locator_ask(struct locator *l, const char *key, int64_t delay_ms,
    int64_t request_ms, struct fault *fault);

/* Do not call fn for the search that is under way. */
void locator_cancel(struct locator *l);

/* A server of a cluster has named another one.  A plain URL counts as
 * cluster:// from now on.  Returns false if locator_ask has to find its host. */
bool locator_follow(struct locator *l, const struct redirect *to);

/* How to connect to the primary.  The caller adds the name. */
struct conn_plan locator_plan(struct locator *l);

/* The server is still loading its data, so nobody has used it yet. */
void locator_note_loading(struct locator *l);

/* Set the fields of *contact that are about failovers. */
void locator_describe(const struct locator *l, struct contact *contact);

/* If a request without a result is delayed by the search, returns why, and
 * otherwise NULL.  is_awaited says that the request waits for locator_ask. */
const char *locator_delay(const struct locator *l, bool is_awaited);

#endif
