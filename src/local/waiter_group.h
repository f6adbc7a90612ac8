/* SPDX-License-Identifier: MIT */
/*
 * waiter_group: tells which waiters of a local lock are nested runs, and below which holder they
 * wait for their turn.  Waiters with the same parent and the same mode form a group, so if one of
 * them cannot start, none can.
 *
 * A member sets one flag of the lock's file (lockfile.h).  The number of the flag contains the group
 * and the member's entry in the queue.  Mutual exclusion does not depend on the groups.
 */
#ifndef RLOCK_WAITER_GROUP_H
#define RLOCK_WAITER_GROUP_H

#include "local/lockfile.h"

#define WAITER_GROUP_NONE	(-1)
#define WAITER_GROUP_ORPHANS	0	/* waiters whose outer runs have all ended */
#define WAITER_GROUP_END	(1 + 2 * LOCKFILE_NESTED_END)

/* Members are ordered by their group, and then by their entry. */
struct group_member {
	int	 group, entry;
};

/* The group of the runs that wait below the holder of this entry. */
int waiter_group_below(int parent_entry, bool is_shared);

/* Returns false if the kernel has refused the flag. */
bool waiter_group_enter(const struct lockfile *f, struct group_member m);
void waiter_group_leave(const struct lockfile *f, struct group_member m);

/* Advances *m to the first other run's membership with *m <= member < end.  Returns false if there
 * is none. */
bool waiter_group_find(struct lockfile *f, struct group_member *m, struct group_member end);

/* Does another run wait below the holder of this entry, or below its last holder? */
bool waiter_group_exists_below(struct lockfile *f, int parent_entry);

#endif
