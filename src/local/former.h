/* SPDX-License-Identifier: MIT */
/*
 * former: for release 0.1.0 (ffedea8), which has other default directories for local locks, the
 * former ones.  It uses the first of /run/lock/rlock, /var/lock/rlock and /tmp/rlock that exists
 * or that it can create.  Those after it are retired: a run may still use one, if it has started
 * earlier.
 */
#ifndef RLOCK_FORMER_H
#define RLOCK_FORMER_H

#include <stdbool.h>

#include "local/directory.h"

#define FORMER_COUNT 3

/*
 * If d is the default directory, opens each former directory that exists and is safe, instead of
 * what is in `former`.  The others get the descriptor -1.  If `make` is set, this creates the
 * directory that the release would create.  Returns 0, or -1 and a fault for which
 * directory_fault_is_shortage is true.
 */
int former_open_directories(const struct directory *d, struct directory former[FORMER_COUNT],
    bool make, struct fault *fault);

#endif
