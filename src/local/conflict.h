/* SPDX-License-Identifier: MIT */
/*
 * conflict: find out why this run can't take a lock of this host (local:) now.
 * Functions with a parameter `a` fill in that answer if they return true.  The
 * number of an entry is its position in the lock file, see local/lockfile.h.
 */
#ifndef RLOCK_CONFLICT_H
#define RLOCK_CONFLICT_H

#include <stdbool.h>

#include "protocol/request.h"
#include "local/hostlock.h"
#include "local/record.h"

/* Whether this kind of lock, such as "x0" or "s0", is exclusive. */
bool kind_is_exclusive(const char *kind);

/* Whether --once has recorded a success, so that the command is not to run
 * again yet. */
bool conflict_find_once_marker(const struct hostlock *h, struct answer *a);

/* Whether --min-hold still keeps this entry taken.  *r is set to its record. */
bool conflict_is_taken_by_min_hold(const struct hostlock *h, int entry,
    struct record *r);

/* Whether --min-hold keeps an entry from `from` to `to` - 1 taken, so that this run
 * can't take the lock.  An entry of a shared lock or a slot does not count if this run
 * wants the same kind of lock, since it can use another entry. */
bool conflict_find_min_hold(const struct hostlock *h, int from, int to,
    struct answer *a);

/* Whether a nested run still holds the lock after its outer run has ended, or keeps it
 * taken by --min-hold. */
bool conflict_find_nested_run(const struct hostlock *h, struct answer *a);

/* Whether another run holds the lock in a way that this run can't share: one of them
 * uses -s and the other one -j, or they want different numbers of slots. */
bool conflict_find_other_slot_count(const struct hostlock *h, const struct lock *lock,
    struct answer *a);

/* Sets the answer to "somebody else holds the lock", with a holder if one is known. */
void conflict_set_held(const struct hostlock *h, struct answer *a);

/* To be called if the first `count` entries are taken.  Sets the answer to "somebody
 * else holds the lock".  But if all holders are outer runs, under which this run was
 * started, the answer is an error, since this run would wait forever. */
void conflict_set_held_or_deadlock(const struct hostlock *h, const struct lock *lock,
    int count, struct answer *a);

/* Does an outer run, under which this run was started, hold the lock?  Returns its
 * entry and sets *r to its record, or returns -1. */
int conflict_find_outer_run(const struct hostlock *h, const struct lock *lock,
    struct record *r);

/*
 * Whether this run must not take the lock because of the lock's file in /tmp: somebody
 * holds the lock there, or --min-hold or --once still applies.  Runs that began before
 * /run/rlock was created use /tmp.  If an outer run of this one holds the lock there,
 * returns false.
 */
bool conflict_find_in_older_directory(const struct hostlock *h,
    const struct lock *lock, struct answer *a);

#endif
