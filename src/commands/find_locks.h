/* SPDX-License-Identifier: MIT */
/*
 * find_locks: finds the locks whose names match a pattern, and asks for the status of each.
 * It looks at all keys of the database, and at all nodes of a cluster.
 */
#ifndef RLOCK_FIND_LOCKS_H
#define RLOCK_FIND_LOCKS_H

#include <stdbool.h>
#include <stddef.h>

#include "protocol/lock_status.h"
#include "run/client.h"

/* What is known about the whole list before the first lock is reported. */
struct find_locks_facts {
	size_t	 width;		/* the length of the longest name */
	bool	 has_extra_key;	/* at least one lock has the additional key that
					   the caller of find_locks has named */
};

/* This function is called for each lock.  It returns 0, or -1 and a fault to end the list. */
typedef int (*find_locks_fn)(void *arg, const struct find_locks_facts *facts,
    const char *key, const struct lock_status *status, struct fault *fault);

/*
 * Call fn for each lock that matches cfg->pattern and has the key extra_key besides its own, such as
 * "job" (see protocol/keys.h).  If also_held is set, call it for each lock that somebody holds,
 * too.  The locks on each node of a cluster are sorted by name.
 *
 * *client must be connected to the server of cfg.  For a cluster, it is connected to another
 * node afterwards, and cfg is changed.  Returns 0, or -1 and a fault.  If a signal has ended the
 * list, *signal is set to it.
 */
int find_locks(struct client *client, struct config *cfg,
    const char *extra_key, bool also_held, find_locks_fn fn, void *arg, int *signal,
    struct fault *fault);

#endif
