/* SPDX-License-Identifier: MIT */
/*
 * styles: the kinds of waiters that meet planned work.  A style is a way to limit the wait, an
 * action, and options that change the request for the lock.
 */
#ifndef SIM_STYLES_H
#define SIM_STYLES_H

#include "facts.h"
#include "line.h"

enum job { JOB_ONCE, JOB_DURATION, JOB_CRONTAB };

/* What all runs of a round have in common.  The crontab has a line for every minute. */
extern struct styles {
	char kind_of_a;	 /* as in struct run; with 's', some runs share it */
	bool supersedes; /* each run for lock A */
	enum job job;	 /* of lock B */
	int retake_odds; /* 0: nobody uses it */
	int64_t kill_after_us;
} styles;

/* Begin a round, after operator_begin. */
void styles_begin(void);

/* Choose a style for the run, add its options and its action to the line, and note them in *f. */
void styles_add(struct line *line, struct fact *f);

#endif
