/* SPDX-License-Identifier: MIT */
#include "commands/scan_pace.h"

#include <sys/param.h>

/* The fastest of the sampled calls may keep the server busy for this long, so that most calls stay
 * below 10 ms. */
#define WORK_US 8000
/* Only the fastest of this many calls counts, because any one may be delayed. */
#define SAMPLES 3
/* The round trip is timed again after this many calls, in case the first times were too long. */
#define RETIME_CALLS 50

void
scan_pace_init(struct scan_pace *p)
{
	*p = (struct scan_pace) {
		.round_trip_us = INT64_MAX, .keys = SCAN_PACE_KEYS_MIN, .fastest_us = INT64_MAX
	};
}

/* Does the next call of SCAN ask for only one key, to time the round trip?  The first call never
 * does, because it may be the only one that a small database needs. */
static bool
times_round_trip(const struct scan_pace *p)
{
	if (p->calls == 0)
		return false;
	return p->calls <= SAMPLES || p->calls % RETIME_CALLS == 0;
}

int
scan_pace_count(const struct scan_pace *p)
{
	return times_round_trip(p) ? 1 : p->keys;
}

/* Returns the COUNT at which the server works about as long as a round trip takes, but at most
 * WORK_US.  Larger calls would save little time. */
static int
choose_keys(const struct scan_pace *p)
{
	int64_t work_us = MAX(p->fastest_us - p->round_trip_us, 1);
	int64_t wanted_us = MIN(p->round_trip_us, WORK_US);
	int64_t keys = p->keys * wanted_us / work_us;
	int most = MIN(2 * p->keys, SCAN_PACE_KEYS_MAX);

	keys = MIN(keys, most);
	return (int)MAX(keys, SCAN_PACE_KEYS_MIN);
}

void
scan_pace_note(struct scan_pace *p, int64_t took_us)
{
	if (!times_round_trip(p)) {
		p->fastest_us = MIN(p->fastest_us, took_us);
		p->samples++;
	}
	p->round_trip_us = MIN(p->round_trip_us, took_us);
	p->calls++;

	if (p->samples == SAMPLES) {
		p->keys = choose_keys(p);
		p->samples = 0;
		p->fastest_us = INT64_MAX;
	}
}
