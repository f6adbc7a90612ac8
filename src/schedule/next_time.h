/* SPDX-License-Identifier: MIT */
/*
 * next_time: finds the next scheduled time of a job from its record on the server.  The record may
 * come from a host in another time zone, and does not always name that zone.
 */
#ifndef RLOCK_NEXT_TIME_H
#define RLOCK_NEXT_TIME_H

#include <stdint.h>

/* What the server has stored.  Times are in ms since 1970. */
struct next_time_record {
	const char	*schedule;		/* a crontab expression */
	const char	*zone;			/* may be empty, or only an abbreviation */
	int64_t		 due_ms, due_after_ms;	/* the first scheduled time without a success, and
						 * the next one */
	int64_t		 expected_ms;		/* the first scheduled time without a start, or 0 */
};

/* Returns the next scheduled time after now_ms, or -1 if it is not known. */
int64_t next_time_find(const struct next_time_record *record, int64_t now_ms);

#endif
