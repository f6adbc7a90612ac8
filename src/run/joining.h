/* SPDX-License-Identifier: MIT */
/*
 * joining: lets a run join a section of its ancestors that holds the lock.
 *
 * Exclusive sections on the same regular file join one at a time, as they would get it from
 * flock(1), unless one descends from the other.  Until it has its turn, such a run waits in the queue
 * like any other.  So if the outer section ends, it gets the lock in the usual way.
 */
#ifndef RLOCK_JOINING_H
#define RLOCK_JOINING_H

#include "util/loop.h"
#include "lock/client.h"
#include "lock/waiter.h"
#include "process/section.h"

enum joining_state {
	JOINING_UNKNOWN,	/* the server has not refused the lock yet */
	JOINING_WAITS_FOR_TURN,
	JOINING_ASKS,		/* the lock has the tokens of the outer sections */
	JOINING_IMPOSSIBLE	/* there is no such section, or it does not hold the lock */
};

struct joining {
	struct client			*client;
	struct waiter			*waiter;
	const struct section_setup	*section;	/* NULL, unless this run is a section */
	enum joining_state		 state;
	struct outer_sections		 outer;
	struct loop_timer		 turn_timer;
};

void joining_init(struct joining *j, struct client *client, struct waiter *waiter,
    const struct section_setup *section);

/* The handler `refused` of the waiter. */
bool joining_handle_refusal(struct joining *j);

/* The waiter has to wait: print a warning if that may be for an ancestor. */
void joining_warn_if_blocked(const struct joining *j);

/* The wait has ended.  A turn that the run has got stays. */
void joining_stop(struct joining *j);

/* Give up the turn.  A struct of zeros is allowed. */
void joining_leave_turn(const struct joining *j);

#endif
