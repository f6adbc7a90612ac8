/* SPDX-License-Identifier: MIT */
/*
 * schedule: a crontab expression, and the times at which cron(8) starts it.
 *
 * When the clocks change by up to three hours, a fixed time that is skipped is due right after the
 * change, and one that repeats is due once.  An expression whose minute or hour begins with '*'
 * gets no such adjustment: it is due whenever the local time matches.
 *
 * These are the rules of Debian's cron, and of cronie without CRON_TZ.  Other schedulers differ in
 * the following cases, in which rlock can skip a run with a warning, or report the job as overdue:
 * - If the clocks skip a time, Kubernetes, systemd, and cronie with CRON_TZ omit that run.
 *   supercronic starts it an hour early.
 * - If the clocks repeat a time, supercronic uses the second occurrence, and Kubernetes uses both.
 *   systemd starts an hourly job in only one of the two hours.
 * - If the day of the month is '*' with a step, and a weekday is given, Kubernetes, supercronic and
 *   BusyBox need only one of the two fields to match.
 * - If the day of the month is '*' with the step 2, BusyBox runs the job on the even days.
 * - Kubernetes and supercronic exclude Sunday from the weekday "1/2".
 */
#ifndef RLOCK_SCHEDULE_H
#define RLOCK_SCHEDULE_H

#include <stdint.h>

#include "util/fault.h"

#define SCHEDULE_TEXT_MAX	256
/* A scheduler may start a job this long before its scheduled time. */
#define SCHEDULE_EARLY_MS	5000
/* The default of --grace, unless the period is short. */
#define SCHEDULE_GRACE_MS	180000
/* The advice for a schedule that is refused. */
#define SCHEDULE_MANUAL		"see SCHEDULES in man rlock-jobs"

enum schedule_field {
	SCHEDULE_MINUTE, SCHEDULE_HOUR, SCHEDULE_DAY, SCHEDULE_MONTH,
	SCHEDULE_WEEKDAY, SCHEDULE_FIELDS
};

struct schedule {
	uint64_t sets[SCHEDULE_FIELDS];	/* bit n is set if the value n matches */
	bool	 follows_clock;
	bool	 either_day;	/* the day or the weekday has to match, not both */
	/* A checksum of the times that match.  It is the same however the expression spells them,
	 * and in any time zone.  Never 0. */
	int64_t	 id;
	/* The shortest gap between two scheduled times, ignoring daylight saving time. */
	int64_t	 shortest_ms;
	char	 zone[SCHEDULE_TEXT_MAX];	/* from CRON_TZ= or TZ=, or "" */
	char	 text[SCHEDULE_TEXT_MAX];	/* the expression, with single spaces */
};

/* One element of a field's list. */
struct schedule_range {
	int	 low, high, step;
	bool	 lacks_end;	/* it has a start and a step, but no end, as in "5/10" */
	bool	 wraps;		/* it ends in Sunday as 0, as in "sat-sun", so `high` is 7 */
};

/* Three scheduled times in a row, in ms since 1970. */
struct period {
	int64_t	 start_ms, next_ms, after_next_ms;
};

/* Is the text meant as a crontab expression, rather than as a duration? */
bool schedule_is_meant(const char *text);

/* Returns what follows a leading CRON_TZ=ZONE or TZ=ZONE, or the whole text. */
const char *schedule_skip_zone(const char *text);

/* Returns the DUR of "@every DUR", or NULL for any other text. */
const char *schedule_find_duration(const char *text);

/* Returns 0, or -1 and a FAULT_USAGE. */
int schedule_parse(struct schedule *s, const char *text, struct fault *fault);

/* Reads the first element of a field's comma-separated list, such as "1-5/2".  Returns whether it
 * is valid. */
bool schedule_read_range(enum schedule_field field, const char *text, struct schedule_range *range);

/* Finds the period that begins with the last scheduled time up to at_ms, in this time zone (see
 * schedule/zone.h).  Returns 0, or -1 if the zone is unknown or no time matches. */
int schedule_find_period(const struct schedule *s, const char *zone, int64_t at_ms,
    struct period *period);

/* Returns how late a run may start and still be on time: given_ms (--grace), or if that is 0, three
 * minutes or half the period, whichever is shorter. */
int64_t schedule_grace_ms(int64_t given_ms, int64_t period_ms);

#endif
