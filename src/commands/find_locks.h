/* SPDX-License-Identifier: MIT */
/*
 * find_locks: finds the locks whose names match a pattern, and asks for the status of each.
 * It looks at all keys of the database, and at all primaries of a cluster.
 *
 * A lock can have extra keys on the server, which stay after it is released.  The argument
 * extra_key selects one: "job" (the last success, for --every) or "runs" (for --history).
 */
#ifndef RLOCK_FIND_LOCKS_H
#define RLOCK_FIND_LOCKS_H

#include <stdbool.h>
#include <stddef.h>

#include "protocol/lock_status.h"
#include "run/client.h"

/* What is known about the whole list before the first lock is reported. */
struct find_locks_facts {
	size_t	 width;		/* how many columns the longest name takes */
	bool	 has_extra_key;	/* at least one lock has the key ("job" or "runs") that
				   was passed to find_locks as extra_key */
};

/* Called for each lock, with its name in `key`.  It returns 0, or -1 and a fault to stop. */
typedef int (*find_locks_fn)(void *arg, const struct find_locks_facts *facts,
    const char *key, const struct lock_status *status, struct fault *fault);

/*
 * Call fn for each lock that matches cfg->pattern and has the selected extra key.  If
 * also_held is set, also call fn for the matching locks that somebody holds.  The locks are
 * sorted by name; in a cluster, separately for each primary.
 *
 * The caller must have called client_init with *client and cfg.  In a cluster, this function
 * changes cfg and *client to talk to one primary after the other.  Returns 0, or -1 and a fault.
 * If a signal has interrupted the search, *signal is set to its number.
 */
int find_locks(struct client *client, struct config *cfg,
    const char *extra_key, bool also_held, find_locks_fn fn, void *arg, int *signal,
    struct fault *fault);

#endif
