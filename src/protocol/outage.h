/* SPDX-License-Identifier: MIT */
/*
 * outage: decides what a loss of contact with the server means for a run: what
 * its next request has to tell scripts/outage.lua, and whether its lock was lost.
 * The waiter and the lease report what happens, and pass the time in.
 */
#ifndef RLOCK_OUTAGE_H
#define RLOCK_OUTAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "protocol/answer.h"
#include "protocol/question.h"

enum outage_event {
	OUTAGE_NOT_SENT,	/* the request has not reached the server */
	OUTAGE_BROKEN,		/* a connection broke, perhaps an idle one */
	OUTAGE_NO_ANSWER,	/* the request may have been carried out */
	OUTAGE_MOVED		/* another server has become the primary */
};

/* Why a waiter doubts that a free lock has no command running under it. */
enum outage_doubt {
	DOUBT_NONE,
	DOUBT_LOST_CONTACT	/* it has known a holder, and then lost contact */
};

/* What has happened to a holder since its last renewal.  Only a renewal leads
 * back to an earlier value. */
enum outage_contact {
	CONTACT_STEADY,
	CONTACT_BROKE_ONCE,	/* a new connection may work at once */
	CONTACT_OUTAGE,
	CONTACT_MOVED
};

/* What a holder knows about its lock. */
enum outage_hold {
	HOLD_HELD,
	HOLD_MAYBE_RELEASED,	/* by an earlier try, so another run may have it */
	HOLD_EXPIRED,		/* before the release began */
	HOLD_MISSING,		/* the server has just said that the lock is free */
	HOLD_GONE		/* it is lost, and another run may have had it since */
};

/* Begins as zeros.  It outlasts a waiter: a run that starts over still has to
 * hold back. */
struct outage {
	int64_t		 last_at;	/* when rlock last failed to reach the server, or 0 */
	enum outage_doubt doubt;
	enum outage_contact contact;
	enum outage_hold hold;
};

/* --- a waiter --- */

void outage_note_waiter_event(struct outage *o, enum outage_event event,
    bool knows_holder, int64_t now);
void outage_note_held(struct outage *o);

/* Set the fields of *args that are about outages. */
void outage_fill_acquire(const struct outage *o, const struct config *cfg,
    struct acquire_args *args);

/* --- a holder --- */

/* The lock was acquired or renewed. */
void outage_note_lease(struct outage *o);
void outage_note_holder_event(struct outage *o, enum outage_event event,
    bool is_releasing, int64_t now);

/* A renewal has been answered with VERDICT_HELD or VERDICT_FREE. */
void outage_note_loss(struct outage *o, enum verdict verdict);
void outage_note_expiry(struct outage *o);
void outage_note_released(struct outage *o);

/* Has the server said that the lock is lost? */
bool outage_is_lost(const struct outage *o);

/* Has the command ended under the lock, as far as rlock could know? */
bool outage_ended_in_lease(const struct outage *o);

/* Set the fields of *args that are about outages.  has_record says that the
 * release stores something for --once, --every or --history. */
void outage_fill_release(const struct outage *o, const struct lock *lock,
    bool has_record, int64_t now, struct release_args *args);

/* The server has answered this release with VERDICT_HELD or VERDICT_FREE.  Was
 * the lock lost? */
bool outage_release_shows_loss(const struct outage *o, const struct lock *lock,
    const struct release_args *args, enum verdict verdict);

#endif
