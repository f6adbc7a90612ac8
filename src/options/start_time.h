/* SPDX-License-Identifier: MIT */
/*
 * start_time: for which scheduled time a run with --every was started, and in which zone.
 *
 * Schedulers differ in the zone that they use.  Unless the expression names one, the candidates are
 * those of the variables CRON_TZ and TZ, and that of the host.  A zone fits if one of its scheduled
 * times lies within the grace time before the start.  If none fits, all of them count.
 */
#ifndef RLOCK_START_TIME_H
#define RLOCK_START_TIME_H

#include <stdbool.h>
#include <stdint.h>

#include "util/buf.h"
#include "util/fault.h"
#include "util/schedule.h"
#include "util/zone.h"

/* Times are in ms since 1970, by the clock of this host. */
struct start_time {
	int64_t		 at_ms;		/* the start, plus SCHEDULE_EARLY_MS */

	/* The rest is only for a crontab expression. */
	int64_t		 grace_ms;	/* --grace, or its default for this period */
	bool		 fits;		/* in at least one zone */
	/* Of the zones that count: the latest scheduled time up to the start, with its zone, and
	 * the earliest one after the start.  So a success never covers a time that may be due. */
	int64_t		 scheduled_ms, next_ms;
	char		 zone[ZONE_LABEL_MAX];
	/* The period by which --overdue goes: that of the zone that fits and comes next, or else
	 * that of TZ or the host. */
	struct period	 watched;
	char		 watched_zone[ZONE_LABEL_MAX];
};

/*
 * Fills in the rest from start->at_ms.  grace_ms is --grace, or 0.  A warning is appended to
 * *warnings, with a NUL.  Returns 0, or -1 and a FAULT_USAGE.
 */
int start_time_place(struct start_time *start, const struct schedule *s, int64_t grace_ms,
    struct buf *warnings, struct fault *fault);

#endif
