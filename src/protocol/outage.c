/* SPDX-License-Identifier: MIT */
#include "protocol/outage.h"

#include "protocol/lease_times.h"

/* For this long after an outage, a waiter may not have noticed its end. */
#define AFTERMATH_MS 10000

/* --- a waiter ------------------------------------------------------------- */

/* A whole restart fits into one missing answer, so each event counts. */
void
outage_note_waiter_event(struct outage *o, enum outage_event event,
    bool knows_holder, int64_t now)
{
	if (knows_holder)
		o->doubt = DOUBT_LOST_CONTACT;
	if (event == OUTAGE_NOT_SENT || event == OUTAGE_MOVED)
		o->last_at = now;
}

void
outage_note_held(struct outage *o)
{
	o->doubt = DOUBT_NONE;
}

void
outage_fill_acquire(const struct outage *o, const struct config *cfg,
    struct acquire_args *args)
{
	args->hold_back_ms =
	    o->doubt == DOUBT_NONE ? 0 : lease_times_hold_back_ms(cfg);
}

/* --- a holder ------------------------------------------------------------- */

void
outage_note_lease(struct outage *o)
{
	o->contact = CONTACT_STEADY;
	o->hold = HOLD_HELD;
}

void
outage_note_holder_event(struct outage *o, enum outage_event event,
    bool is_releasing, int64_t now)
{
	/* This outage may concern the next holder, not this run. */
	if (outage_is_lost(o) && !is_releasing && event != OUTAGE_MOVED) {
		o->hold = HOLD_GONE;
		return;
	}
	if (is_releasing && event != OUTAGE_NOT_SENT)
		outage_note_released(o);
	if (event == OUTAGE_BROKEN && o->contact == CONTACT_STEADY) {
		o->contact = CONTACT_BROKE_ONCE;
		return;
	}
	o->last_at = now;
	if (o->contact != CONTACT_MOVED)
		o->contact =
		    event == OUTAGE_MOVED ? CONTACT_MOVED : CONTACT_OUTAGE;
}

void
outage_note_loss(struct outage *o, enum verdict verdict)
{
	o->hold = verdict == VERDICT_FREE ? HOLD_MISSING : HOLD_GONE;
}

void
outage_note_expiry(struct outage *o)
{
	if (o->hold == HOLD_HELD)
		o->hold = HOLD_EXPIRED;
}

void
outage_note_released(struct outage *o)
{
	if (o->hold == HOLD_HELD)
		o->hold = HOLD_MAYBE_RELEASED;
	else if (o->hold == HOLD_MISSING)
		o->hold = HOLD_GONE;
}

bool
outage_is_lost(const struct outage *o)
{
	return o->hold == HOLD_MISSING || o->hold == HOLD_GONE;
}

bool
outage_ended_in_lease(const struct outage *o)
{
	return o->hold == HOLD_HELD || o->hold == HOLD_MAYBE_RELEASED;
}

void
outage_fill_release(const struct outage *o, const struct lock *lock,
    bool has_record, int64_t now, struct release_args *args)
{
	args->after_outage = o->contact >= CONTACT_OUTAGE ||
	    (o->last_at != 0 && now - o->last_at < AFTERMATH_MS);
	args->has_stopped = o->contact != CONTACT_STEADY &&
	    (o->hold == HOLD_HELD || o->hold == HOLD_MISSING) &&
	    lock_has_one_holder(lock);
	args->records_anyway = has_record && outage_ended_in_lease(o) &&
	    (o->contact >= CONTACT_OUTAGE || o->hold == HOLD_MAYBE_RELEASED);
}

bool
outage_release_shows_loss(const struct outage *o, const struct lock *lock,
    const struct release_args *args, enum verdict verdict)
{
	if (o->hold == HOLD_MAYBE_RELEASED && !lock->spec.borrowed)
		return false;
	/* The server has forgotten the lock as the command ended, and nobody
	 * has taken it.  The run is recorded, or was allowed to go on. */
	return !(verdict == VERDICT_FREE && o->contact >= CONTACT_OUTAGE &&
	    outage_ended_in_lease(o) &&
	    (args->records_anyway || lock->spec.retakes));
}
