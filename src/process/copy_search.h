/* SPDX-License-Identifier: MIT */
/*
 * copy_search: looks in all of /proc for processes with a copy of a section's descriptor.  On a host
 * with many open files, that takes seconds.
 *
 * For each one, the search reports the oldest ancestor that has passed the copy on to it, so it may
 * report a process more than once.  It leaves out an interactive shell and its older jobs, and ends
 * early if the mark has gone.
 */
#ifndef RLOCK_COPY_SEARCH_H
#define RLOCK_COPY_SEARCH_H

#include <stdint.h>

#include "process/ancestry.h"
#include "process/mark.h"

struct copy_search {
	struct mark	 mark;
	struct ancestry	 ancestry;
	/* An earlier search has seen the processes that started before this tick.  A process can
	 * only inherit the descriptor, so one look is enough. */
	uint64_t	 since;
};

/* The last call has a process with the ID 0, whose `started` is `since` for the next search. */
typedef void (*copy_search_fn)(void *arg, const struct process *found);

/* Search now, and return at the end. */
void copy_search_run(const struct copy_search *search, copy_search_fn fn, void *arg);

/* Search in a thread.  Returns a socket that does not block, with one message for each struct
 * process, or -1.  The caller may close it at any time. */
int copy_search_start(const struct copy_search *search);

#endif
