/* SPDX-License-Identifier: MIT */
#include "util/system.h"

#include <stdio.h>
#include <time.h>

static int64_t
read_clock_ms(clockid_t id)
{
	struct timespec ts = { 0, 0 };

	/* clock_gettime fails only for a clock that the kernel does not know.
	 * Linux has always had CLOCK_REALTIME, and has had CLOCK_BOOTTIME since
	 * 2.6.39. */
	(void)clock_gettime(id, &ts);
	return (int64_t)ts.tv_sec * 1000 + ts.tv_nsec / 1000000;
}

/* Returns the milliseconds since the host has booted, including the time that it was suspended. */
int64_t
clock_now(void)
{
	return read_clock_ms(CLOCK_BOOTTIME);
}

int64_t
clock_wall_ms(void)
{
	return read_clock_ms(CLOCK_REALTIME);
}

/* Returns `at` plus `ms`.  If the sum overflows, returns CLOCK_NEVER, a time that never comes. */
int64_t
clock_add(int64_t at, int64_t ms)
{
	int64_t sum;

	if (__builtin_add_overflow(at, ms, &sum))
		return CLOCK_NEVER;
	return sum;
}

const char *
clock_format_utc(int64_t wall_ms, char out[CLOCK_UTC_MAX])
{
	time_t s = (time_t)(wall_ms / 1000);
	struct tm tm;
	char day[32];

	if (gmtime_r(&s, &tm) == NULL ||
	    strftime(day, sizeof(day), "%Y-%m-%dT%H:%M:%S", &tm) == 0)
		return "";
	snprintf(out, CLOCK_UTC_MAX, "%s.%03dZ", day, (int)(wall_ms % 1000));
	return out;
}
