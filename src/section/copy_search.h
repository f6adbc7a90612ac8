/* SPDX-License-Identifier: MIT */
/*
 * copy_search: scans all of /proc for processes that have a copy of a section's descriptor.  On a
 * host with many open files, a scan takes seconds.
 *
 * For each process found, the search follows the parents for as long as they have a copy, too, and
 * reports the oldest, so it may report a process more than once.  It skips an interactive shell and
 * that shell's older jobs, and ends early if the mark is gone.
 */
#ifndef RLOCK_COPY_SEARCH_H
#define RLOCK_COPY_SEARCH_H

#include <stdint.h>

#include "section/ancestry.h"
#include "section/mark.h"

struct copy_search {
	struct mark	 mark;
	struct ancestry	 ancestry;
	/* Skip processes that started before this clock tick.  An earlier search has checked them,
	 * and a process gets the descriptor only by inheriting it. */
	uint64_t	 since;
};

/* In the last call, found->pid is 0, and found->started is the `since` for the next search. */
typedef void (*copy_search_fn)(void *arg, const struct process *found);

/* Search in the calling thread, blocking until the search is complete. */
void copy_search_run(const struct copy_search *search, copy_search_fn fn, void *arg);

/* Search in a new thread.  Returns a non-blocking socket that delivers one struct process per
 * message, or -1.  The caller may close the socket at any time. */
int copy_search_start(const struct copy_search *search);

#endif
