/* SPDX-License-Identifier: MIT */
/*
 * find_locks: finds the locks whose names match a pattern, and asks for the status of each.
 * Unless all patterns are plain names, it looks at all keys of the database, and at all primaries of
 * a cluster.
 *
 * A job has keys that stay after the release: "job" for --every, "runs" for --history, and "pause".
 * After --forget, "hosts" is left, which only the metrics show.
 */
#ifndef RLOCK_FIND_LOCKS_H
#define RLOCK_FIND_LOCKS_H

#include <stddef.h>

#include "commands/patterns.h"
#include "commands/query.h"

/* What is known about the whole list before the first lock is reported. */
struct find_locks_facts {
	size_t	 width;		/* how many columns the longest name takes */
	bool	 has_jobs;	/* at least one lock was used with --every */
	bool	 has_runs;	/* at least one lock was used with --history */
};

/* Called for each lock, with its name in `key`.  Returns 0 to go on.  To end the
 * search with an error, it stores the error in query->outcome->fault, and returns -1. */
typedef int (*find_locks_fn)(void *arg, const struct find_locks_facts *facts,
    const char *key, const struct lock_status *status);

/*
 * Call fn for each lock that the patterns select, and that was used with --every or is paused.
 * With `all`, also call it for locks that are held, are held back, or have a history.  The locks are
 * sorted by name; in a cluster, separately for each primary.
 *
 * The caller must have opened the query.  In a cluster, this function changes it to talk to one
 * primary after the other.  Returns 0, or -1 if a request has failed or was interrupted.
 */
int find_locks(struct query *query, const struct patterns *patterns, bool all, find_locks_fn fn,
    void *arg);

#endif
