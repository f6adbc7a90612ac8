/* SPDX-License-Identifier: MIT */
/*
 * local_lock: take, check and release a lock of this host (local:), which is a file and
 * needs no server.  The functions fill in the same struct answer that also describes
 * the answer of a server.  No function waits: to wait for the lock, the caller has to
 * call again.
 */
#ifndef RLOCK_LOCAL_LOCK_H
#define RLOCK_LOCAL_LOCK_H

#include "util/fault.h"
#include "protocol/answer.h"
#include "protocol/question.h"
#include "local/directory.h"
#include "local/lockset.h"

struct local_lock {
	struct lockset		 set;
	bool			 held;
	/* The file has a numbered entry for each holder.  This is the number of this run's
	 * entry. */
	int			 entry;
	int64_t			 depth;		/* how deeply this run is nested, or 0 */
	struct lock_kind kind;
	char			 token[TOKEN_MAX];
	/* While the run waits for its turn: the entry and the token of its nearest outer run.
	 * Otherwise the entry is -1. */
	int			 parent_entry;
	char			 parent_token[TOKEN_MAX];
};

/* dir must exist as long as *h.  No file is opened yet. */
void local_lock_init(struct local_lock *h, struct directory *dir);

/* Closes the file.  The kernel releases the lock when all copies of its descriptor are
 * closed.  During a run, both processes of rlock have a copy. */
void local_lock_close(struct local_lock *h);

/* Opens the lock's file, or reopens it if it was replaced.  Returns 0, or -1 and a fault. */
int local_lock_open(struct local_lock *h, const struct lock *lock,
    struct fault *fault);

/*
 * Tries to take the lock, after local_lock_open.  is_first is false if a waiter goes first; this run
 * can then get the lock only by joining an outer run.  Among the answers are:
 * - VERDICT_OK: this run gets the lock, or already holds it.
 * - VERDICT_ASK_AGAIN: the file or its holders have changed during the try.
 * - VERDICT_FREE: the run has waited for its turn, and its outer run was killed or stopped, or has
 *   lost the lock.
 */
void local_lock_acquire(struct local_lock *h, const struct lock *lock, bool is_first,
    struct answer *a);

/* Returns the group (waiter_group.h) in which the run waits for its turn after the last try, or
 * WAITER_GROUP_NONE. */
int local_lock_get_waiter_group(const struct local_lock *h);

/* The number of the slot that this run holds, or -1 if the lock has no slots.  Call this only
 * while the run holds the lock. */
int local_lock_get_slot(const struct local_lock *h);

/* Answers VERDICT_OK if this run still holds the lock, otherwise VERDICT_FREE, even if another run
 * holds it now.  The lock never expires, but it is lost if somebody removes or replaces its
 * file. */
void local_lock_check_held(struct local_lock *h, const struct lock *lock,
    struct answer *a);

/* Releases the lock, and stores the --min-hold and --once times of *end in the file.  The
 * answer is VERDICT_OK.  If this run does not hold the lock, this only answers VERDICT_FREE. */
void local_lock_release(struct local_lock *h, const struct lock *lock,
    const struct run_end *end, struct answer *a);

#endif
