/* SPDX-License-Identifier: MIT */
/*
 * cron: the times at which cron(8) starts a job, in 2027 and the first months
 * of 2028.  It shares no code with rlock.
 */
#ifndef SIM_CRON_H
#define SIM_CRON_H

#include <stdbool.h>
#include <stdint.h>
#include <time.h>

#define CRON_ZONES 3
extern const char *const cron_zones[CRON_ZONES];

struct crontab {
	const char	*expression;
	bool		(*matches)(const struct tm *);
	bool		 has_wildcard;	/* for the minute or the hour */
	bool		 in_all_zones;	/* at once */
	/* in each zone, as times of the server's clock in microseconds */
	int64_t		*times[CRON_ZONES];
	int		 counts[CRON_ZONES];
};

#define CRONTABS 6
extern struct crontab crontabs[CRONTABS];

/* Those crontabs and some more, by a number below CRON_ALL. */
#define CRON_ALL (CRONTABS + 7)
struct crontab *cron_any(int number);

/* A crontab with one time a day, on all days or only on workdays. */
struct crontab *cron_daily(bool only_on_workdays);

/* The number of the last start that is not after `at`.  It changes TZ. */
int cron_period(struct crontab *, int zone, int64_t at);

#endif
