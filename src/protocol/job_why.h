/* SPDX-License-Identifier: MIT */
/*
 * job_why: finds out why a job with --every has made no attempt in its latest period.  A reason
 * claims only what the job's record and the lock's holders show, within the job's own time limits.
 * The record does not name the run of the last start, so that run is recognized by its start time.
 */
#ifndef RLOCK_JOB_WHY_H
#define RLOCK_JOB_WHY_H

#include <stdint.h>

#include "protocol/lock_status.h"

enum job_reason {
	REASON_NONE,		/* there was an attempt, or the record does not tell */
	REASON_BLOCKED,		/* the last start got no lock, and an earlier holder remains */
	REASON_MISSED,		/* the last start got no lock, and no earlier holder remains */
	REASON_WAITING,		/* a run waits for another lock than the job's own */
	REASON_PAUSED,		/* a pause has skipped the last start */
	REASON_UNSTARTED	/* a start is missing from the record */
};

struct job_why {
	enum job_reason	 reason;
	int64_t		 at_ms;		/* the last start; for REASON_WAITING and
					   REASON_UNSTARTED, when that state began */
	const char	*blocker;	/* REASON_BLOCKED: the earlier holder's token; it points
					   into the struct lock_status */
};

struct job_why job_why_find(const struct lock_status *s);

/* The value of "why" in JSON, or "" for REASON_NONE. */
const char *job_why_word(enum job_reason reason);

/* Why an overdue job is overdue, in one word: the word of job_why_word if the job has made no
 * attempt, and otherwise "running", "stopped" or "failed".  While the job is paused, the word is
 * "paused".  Returns "" if the record does not tell. */
const char *job_why_overdue_word(const struct lock_status *s);

#endif
