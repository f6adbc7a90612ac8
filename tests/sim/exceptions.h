/* SPDX-License-Identifier: MIT */
/*
 * exceptions: the cases in which a rule does not hold, and how often each was needed.
 */
#ifndef SIM_EXCEPTIONS_H
#define SIM_EXCEPTIONS_H

#include <stdbool.h>

struct run;

/*
 * A caveat is an exception for an overlap or a repeated job.  The manual has to admit it.  Decide it
 * by the run's options, and by what the faults and the servers did to that run.  Never look at what
 * rlock has sent, or a bug in the request would excuse itself.
 */
enum caveat {
	OVERLAP_LOST,
	OVERLAP_MINORITY,
	OVERLAP_BROKEN,
	OVERLAP_NEWCOMER,
	OVERLAP_SLOW_STOP,
	OVERLAP_KILL_AFTER,
	OVERLAP_READERS,
	OVERLAP_RETAKER,
	OVERLAP_RETAKEN,
	OVERLAP_SECOND_HOLDER,
	OVERLAP_UNNOTICED,
	OVERLAP_NEW_HOLDER,
	OVERLAP_CUT_OFF,
	OVERLAP_UNFOLLOWED,
	OVERLAP_NO_SENTINEL,
	OVERLAP_THAWED,
	REPEAT_WIPED,
	REPEAT_OUTAGE,
	REPEAT_INTERRUPTED,
	REPEAT_NO_SENTINEL,
	REPEAT_THAWED,
	REPEAT_LATE_REQUEST,
	REPEAT_WRONG_ZONE,
	CAVEATS
};

enum exception {
	SURVIVE_OUTAGE,
	SURVIVE_YOUNG,
	SURVIVE_FORCED,
	SURVIVE_BETWEEN_GRANTS,
	RETAKE_FORGOTTEN,
	RETAKE_NO_SENTINEL,
	HISTORY_MISSING,
	HISTORY_STALLED,
	PAUSED_LOST_LOCK,
	STOP_LATE,
	ORDER_ASKING,
	ORDER_LATE,
	ORDER_CLOCK,
	ORDER_QUEUE,
	ORDER_MOVED,
	QUEUE_MOVED,
	PROMPT_SERVER,
	PROMPT_QUEUE,
	PROMPT_FAR_BACK,
	PROMPT_ASKING,
	PROMPT_LOST,
	HOLDBACK_NO_ID,
	HOLDBACK_UNHEARD,
	HOLDBACK_NOTE_VOID,
	HANDOVER_DROPPED,
	HANDOVER_SUSPICION,
	HANDOVER_UNSEEN,
	FOLLOW_STAYED,
	FOLLOW_THAWED,
	FIRST_SERVER,
	TICKET_LOST,
	TICKET_SAME,
	RELEASED_HIT,
	RELEASED_MOVED,
	RELEASED_LATE,
	RELEASED_RESTORED,
	RELEASED_UNREACHABLE,
	NEWEST_TICKET,
	NEWEST_LOST,
	LATEST_SLOW,
	FENCE_CLOCK,
	FENCE_LOST,
	EXCEPTIONS
};

/* A rule would be broken, but for this exception.  Returns true. */
bool excused(enum exception e);

/* The same for a caveat.  Each run counts once, because one holder can meet many short commands. */
bool admitted(enum caveat c, struct run *r);

/* Limit how often each caveat may be needed.  The text has NAME=COUNT, with commas in between; the
 * name "*" stands for all, and a later entry wins.  Returns false if the text is wrong. */
bool exceptions_set_ceilings(const char *text);

/* Print how often each was needed.  Returns false if a caveat is above its ceiling. */
bool exceptions_report(void);

/* Print a line for each passage of the manual: the caveat, the page, a colon, and the quote. */
void exceptions_list_caveats(void);

#endif
