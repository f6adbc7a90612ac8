/* SPDX-License-Identifier: MIT */
/*
 * members: the processes of a section, and their descendants.  A process stays a member when its
 * parent exits.  rlock cannot adopt these orphans, so it has to find them while the parent lives.
 */
#ifndef RLOCK_MEMBERS_H
#define RLOCK_MEMBERS_H

#include <stddef.h>

#include "util/process_table.h"
#include "process/descendants.h"

/* To begin, set `front` and leave the rest zero.  The caller frees `table`. */
struct members {
	pid_t			 front;	/* the front and this process are never members */
	struct process_table	 table;	/* in order of discovery, so parents come first */
};

bool members_have(const struct members *m, pid_t pid);

/* Add a process, unless it has ended since *p was read. */
void members_add(struct members *m, const struct process *p);

/* Drop the members that have ended, and add new descendants.  Returns the number of members. */
size_t members_update(struct members *m);

/* Update the list, pause the running members, and add them to *paused.  Returns their number. */
int members_pause(struct members *m, struct descendants_paused *paused);

/* Send SIGCONT to all members. */
void members_resume(const struct members *m);

/*
 * Update the list, and send the signal to all current members.  Parents get it first, because a
 * script whose child died first would go on with its next line.
 *
 * The members are not paused in the meantime, because their parents could notice: su and nsenter
 * would suspend themselves forever, and a shell with job control would run its next command.
 *
 * This waits briefly for members that block the signal, but never beyond fork_wait_until.
 */
struct descendants_count members_signal(struct members *m, int signal, int64_t fork_wait_until);

#endif
