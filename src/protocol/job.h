/* SPDX-License-Identifier: MIT */
/*
 * job: what the server remembers about a job: its last success, for --every, and its last
 * runs, for --history.  Both are strings, whose format scripts/job.lua describes.
 */
#ifndef RLOCK_JOB_H
#define RLOCK_JOB_H

#include <stdbool.h>
#include <stdint.h>

#include "util/holder_token.h"
#include "protocol/once_marker.h"

struct job {
	int64_t	 every_ms;		/* --every of the last run, or 0 if the
					   server does not know the job */
	int64_t	 overdue_after_ms;	/* --overdue-after of the last run */
	bool	 succeeded;		/* the job has succeeded at least once */
	struct once_marker success;	/* the last success.  Before the first
					   success, ended_ms is the time at which the
					   first run got the lock */
};

/* One run of a job.  Numbers that are not known yet are -1. */
struct job_run {
	int64_t	 acquired_ms;		/* when the run got the lock, by the server's
					   clock, in ms since 1970 */
	int64_t	 wait_ms;		/* how long the run waited for the lock */
	int64_t	 run_ms;		/* how long the command took, or has been
					   running */
	int64_t	 status;		/* exit status of the command */
	char	 outcome[16];		/* how the run ended, such as "ran" or "lost";
					   "" if it has not ended */
	char	 token[TOKEN_MAX];	/* a long token is cut */
};

/* Parse a string that the server has stored.  These functions return 0, or -1 if the text does
 * not have the right format.  job_run_parse does not set acquired_ms, which is not in the text. */
int job_parse(struct job *job, const char *text);
int job_run_parse(struct job_run *run, const char *text);

/* The server does not know how this run has ended.  If the run still holds the lock, its outcome is
 * "running".  Otherwise it has died, or has lost the lock, and its outcome is "vanished".  now_ms is
 * the time of the server's clock. */
void job_run_set_unfinished(struct job_run *run, bool holds_lock,
    int64_t now_ms);

/* Was the last success longer ago than --overdue-after allows?  now_ms is the time of the
 * server's clock. */
bool job_is_overdue(const struct job *job, int64_t now_ms);

#endif
