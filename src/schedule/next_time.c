/* SPDX-License-Identifier: MIT */
#include "schedule/next_time.h"

#include <stdlib.h>

#include "util/system.h"
#include "schedule/schedule.h"

/* Returns the first scheduled time after now_ms in this time zone, or -1.  The zone is a guess, and
 * is accepted only if it reproduces the two scheduled times that the server has stored. */
static int64_t
find_in_zone(const struct next_time_record *record, const struct schedule *s, const char *zone,
    int64_t now_ms)
{
	struct period p;

	if (zone == NULL || zone[0] == '\0' ||
	    schedule_find_period(s, zone, record->due_ms, &p) == -1 ||
	    p.start_ms != record->due_ms || p.next_ms != record->due_after_ms ||
	    schedule_find_period(s, zone, now_ms, &p) == -1)
		return -1;
	return p.next_ms;
}

int64_t
next_time_find(const struct next_time_record *record, int64_t now_ms)
{
	struct schedule s;

	if (record->due_ms > now_ms)
		return record->due_ms;
	if (record->due_after_ms > now_ms)
		return record->due_after_ms;
	if (record->expected_ms > now_ms)
		return record->expected_ms;
	if (schedule_parse(&s, record->schedule, NULL) == -1)
		return -1;

	/* The stored zone may be empty or only an abbreviation, so try this host's, too. */
	const char *const zones[] = { s.zone, record->zone, getenv("TZ"), system_zone_file() };
	int64_t next_ms = -1;

	for (size_t i = 0; next_ms == -1 && i < sizeof(zones) / sizeof(zones[0]); i++)
		next_ms = find_in_zone(record, &s, zones[i], now_ms);
	return next_ms;
}
