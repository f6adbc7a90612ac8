/* SPDX-License-Identifier: MIT */
/*
 * start_time: finds the scheduled time, and the time zone, that a run with --every was started for.
 *
 * Schedulers differ in the time zone that they use.  Unless the expression names a zone, the
 * candidates are $CRON_TZ, $TZ and the host's zone.  A zone "fits" if the run started within the
 * grace time after a scheduled time in that zone.  rlock uses the zones that fit, or all candidates
 * if none fits.
 */
#ifndef RLOCK_START_TIME_H
#define RLOCK_START_TIME_H

#include <stdint.h>

#include "util/fault.h"
#include "schedule/schedule.h"
#include "schedule/zone.h"

/* Times are in ms since 1970, by the clock of this host. */
struct start_time {
	int64_t		 at_ms;		/* when the run started */
	int64_t		 effective_ms;	/* at_ms + SCHEDULE_EARLY_MS (at_ms with --run-now); this
					 * time decides the period */

	/* The rest is only for a crontab expression. */
	int64_t		 grace_ms;	/* --grace, or its default for this period */
	bool		 fits;		/* in some candidate time zone, the run started within
					 * grace_ms after a scheduled time */
	/* The latest scheduled time up to the start, and the earliest after it, among the time
	 * zones that fit, or among all candidates if none fits.  These two give the shortest
	 * possible period.  With a longer one, a success could make rlock skip a run that is due.
	 * `zone` is the time zone of scheduled_ms. */
	int64_t		 scheduled_ms, next_ms;
	char		 zone[ZONE_LABEL_MAX];
	/* The period that --overdue checks.  It comes from the fitting zone whose next scheduled
	 * time is earliest.  If no zone fits, it comes from the expression's zone, or else $TZ, or
	 * else the host's zone. */
	struct period	 watched;
	char		 watched_zone[ZONE_LABEL_MAX];
};

/* Fills in the other fields from at_ms and effective_ms.  grace_ms is --grace, or 0.  Sets *ignored
 * only if $CRON_TZ is invalid.  Returns 0, or -1 and a FAULT_USAGE. */
int start_time_place(struct start_time *start, const struct schedule *s, int64_t grace_ms,
    struct fault *ignored, struct fault *fault);

/* Call this after start_time_place, for a job that has not started yet.  No run has shown whether
 * cron heeds CRON_TZ, so this sets `watched` from the host's time zone or from CRON_TZ, whichever
 * makes the job due later.  TZ is left out, because no cron schedules by a crontab's TZ. */
void start_time_watch_latest(struct start_time *start, const struct schedule *s);

#endif
