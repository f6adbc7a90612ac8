/* SPDX-License-Identifier: MIT */
/*
 * depth: how deeply each nested run that holds a local lock is nested.  The outermost run has the
 * depth 0, and a nested run has the depth of its parent plus 1.
 *
 * A nested run sets one flag of the lock's file (lockfile.h).  The number of the flag contains the
 * depth and the run's entry.
 */
#ifndef RLOCK_DEPTH_H
#define RLOCK_DEPTH_H

#include <stdint.h>

#include "util/fault.h"
#include "local/lockfile.h"

/* Returns 0, or -1 and a fault. */
int depth_set(const struct lockfile *f, int entry, int64_t depth, struct fault *fault);
void depth_clear(const struct lockfile *f, int entry, int64_t depth);

/* Goes through the other nested runs, by increasing depth.  Start with a struct of zeros. */
struct depth_walk {
	int64_t	 next;
	int64_t	 depth;
	int	 entry;
};

bool depth_next(struct lockfile *f, struct depth_walk *w);

#endif
