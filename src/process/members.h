/* SPDX-License-Identifier: MIT */
/*
 * members: processes of a section, with their descendants.  A process stays a member when its parent
 * ends.  But rlock is not their ancestor, so it has to see a process before that happens.
 */
#ifndef RLOCK_MEMBERS_H
#define RLOCK_MEMBERS_H

#include <stdbool.h>
#include <stddef.h>

#include "util/process_table.h"
#include "process/descendants.h"

/* To begin, set `front` and leave the rest zero.  The caller frees table.processes. */
struct members {
	pid_t			 front;	/* like this process, it never becomes a member */
	struct process_table	 table;	/* as they were found, so parents come first */
};

bool members_have(const struct members *m, pid_t pid);

/* Add a process, unless it has ended since *p was read. */
void members_add(struct members *m, const struct process *p);

/* Drop those that have ended, and add new descendants.  Returns the number of members. */
size_t members_update(struct members *m);

/* Update them, send SIGSTOP to those that run, add these to *paused, and return their number. */
int members_pause(struct members *m, struct descendants_paused *paused);

/* Send SIGCONT to all of them. */
void members_resume(const struct members *m);

/*
 * Update them, and send the signal to those that exist at that moment.  Parents get it first: a
 * script whose child died before it would go on with the next line.
 *
 * None is paused for that, since its parent could notice: su and nsenter suspend themselves for
 * good, and a shell with job control goes on with its next command.
 */
struct descendants_count members_signal(struct members *m, int signal);

#endif
