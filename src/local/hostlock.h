/* SPDX-License-Identifier: MIT */
/*
 * hostlock: take, check and release a lock of this host (local:), which is a file and
 * needs no server.  The functions fill in the same struct answer that also describes
 * the answer of a server.  No function waits: to wait for the lock, the caller has to
 * call again.
 */
#ifndef RLOCK_HOSTLOCK_H
#define RLOCK_HOSTLOCK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "util/fault.h"
#include "protocol/answer.h"
#include "protocol/request.h"
#include "local/directory.h"
#include "local/lockfile.h"

struct hostlock {
	struct directory	*dir;
	struct lockfile		 file;
	bool			 held;
	/* The file has a numbered entry for each holder.  This is the number of this run's
	 * entry. */
	int			 entry;
	char			 kind[8];	/* "x0" (exclusive), "s0" (shared) or
						   "jN" (N slots) */
	char			 token[TOKEN_MAX];
};

/* dir must exist as long as *h.  No file is opened yet. */
void hostlock_init(struct hostlock *h, struct directory *dir);

/* Closes the file.  The kernel releases the lock when all copies of the file's descriptor are
 * closed.  During a run, both processes of rlock have a copy. */
void hostlock_close(struct hostlock *h);

/* Opens the file of the lock without taking the lock, so that the caller can start to watch the
 * file for a release before its first try.  Returns 0, or -1 and a fault. */
int hostlock_open(struct hostlock *h, const struct lock *lock,
    struct fault *fault);

/* Tries to take the lock.  The answer is VERDICT_OK if this run gets it or already holds it. */
void hostlock_acquire(struct hostlock *h, const struct lock *lock,
    struct answer *a);

/* The number of the slot that this run holds, or -1 if the lock has no slots.  Call this only
 * while the run holds the lock. */
int hostlock_get_slot(const struct hostlock *h);

/* Answers VERDICT_OK if this run still holds the lock, otherwise VERDICT_FREE, even if another run
 * holds it now.  The lock never expires, but it is lost if somebody removes its file. */
void hostlock_check_held(struct hostlock *h, const struct lock *lock,
    struct answer *a);

/* Releases the lock, and stores the --min-hold and --once times of lock->release in the file.  The
 * answer is VERDICT_OK.  If this run does not hold the lock, this only answers VERDICT_FREE. */
void hostlock_release(struct hostlock *h, const struct lock *lock,
    struct answer *a);

#endif
