/* SPDX-License-Identifier: MIT */
/*
 * cron: looks at the local time every five minutes.  When the clock changes, a
 * job with a wildcard follows it.  Any other job catches up on a time that was
 * skipped, and does not run at a time that repeats.
 */
#include "cron.h"

#include <stdlib.h>

#include "store.h"
#include "world.h"

#define FIRST 1798761600 /* 2027-01-01 */
#define DAYS 500
#define STEP 300

const char *const cron_zones[CRON_ZONES] = { "America/Los_Angeles", "Europe/Berlin", "Asia/Tokyo" };

static bool
twice_an_hour(const struct tm *t)
{
	return t->tm_min == 0 || t->tm_min == 45;
}

static bool
at_two(const struct tm *t)
{
	return t->tm_min == 0 && t->tm_hour == 2;
}

static bool
at_one_and_three(const struct tm *t)
{
	return t->tm_min == 0 && (t->tm_hour == 1 || t->tm_hour == 3);
}

static bool
by_day(const struct tm *t)
{
	return t->tm_hour >= 9;
}

static bool
on_workdays(const struct tm *t)
{
	return t->tm_min == 30 && t->tm_hour == 6 && t->tm_wday >= 1 && t->tm_wday <= 5;
}

struct crontab crontabs[CRONTABS] = {
	{ "*/45 * * * *", twice_an_hour, .has_wildcard = true },
	{ "0 2 * * *", at_two, .has_wildcard = false },
	{ "0 2 * * *", at_two, .in_all_zones = true },
	{ "0 1,3 * * *", at_one_and_three, .has_wildcard = false },
	{ "*/5 9-23 * * *", by_day, .has_wildcard = true },
	{ "30 6 * * mon-fri", on_workdays, .has_wildcard = false },
};

static bool
hourly(const struct tm *t)
{
	return t->tm_min == 0;
}

static bool
at_three(const struct tm *t)
{
	return t->tm_min == 0 && t->tm_hour == 3;
}

static bool
at_nine_and_five(const struct tm *t)
{
	return t->tm_min == 0 && (t->tm_hour == 9 || t->tm_hour == 17);
}

static bool
in_office_hours(const struct tm *t)
{
	return t->tm_min % 15 == 0 && t->tm_hour >= 9 && t->tm_hour <= 17 && t->tm_wday >= 1 &&
	    t->tm_wday <= 5;
}

static bool
on_sundays(const struct tm *t)
{
	return at_two(t) && t->tm_wday == 0;
}

static bool
except_on_sundays(const struct tm *t)
{
	return at_two(t) && t->tm_wday != 0;
}

static bool
every_four_hours(const struct tm *t)
{
	return t->tm_min == 0 && t->tm_hour % 4 == 0;
}

static struct crontab more[CRON_ALL - CRONTABS] = {
	{ "0 * * * *", hourly, .has_wildcard = true },
	{ "0 3 * * *", at_three, .has_wildcard = false },
	{ "0 9,17 * * *", at_nine_and_five, .has_wildcard = false },
	{ "*/15 9-17 * * 1-5", in_office_hours, .has_wildcard = true },
	{ "0 2 * * 0", on_sundays, .has_wildcard = false },
	{ "0 2 * * 1-6", except_on_sundays, .has_wildcard = false },
	{ "0 */4 * * *", every_four_hours, .has_wildcard = true },
};

struct crontab *
cron_any(int number)
{
	return number < CRONTABS ? &crontabs[number] : &more[number - CRONTABS];
}

struct crontab *
cron_daily(bool only_on_workdays)
{
	struct crontab *c = crontabs;

	while (c->matches != (only_on_workdays ? on_workdays : at_two))
		c++;
	return c;
}

static void
find_times(struct crontab *c, int zone)
{
	time_t t, local, seen = 0, look;
	struct tm tm;
	bool is_due;

	setenv("TZ", cron_zones[zone], 1);
	tzset();
	c->times[zone] = resize(NULL, sizeof(int64_t) * DAYS * 86400 / STEP);
	for (t = FIRST; t < FIRST + DAYS * 86400; t += STEP) {
		local = t + localtime_r(&t, &tm)->tm_gmtoff;
		is_due = false;
		look = c->has_wildcard || seen == 0 ? local : seen + STEP;
		for (; look <= local; look += STEP)
			is_due = is_due || c->matches(gmtime_r(&look, &tm));
		if (local > seen)
			seen = local;
		if (is_due)
			c->times[zone][c->counts[zone]++] = t * SECOND;
	}
}

int
cron_period(struct crontab *c, int zone, int64_t at)
{
	int low = 0, high, middle;

	if (c->times[zone] == NULL)
		find_times(c, zone);
	for (high = c->counts[zone]; high - low > 1;) {
		middle = (low + high) / 2;
		if (c->times[zone][middle] <= at)
			low = middle;
		else
			high = middle;
	}
	return low;
}
