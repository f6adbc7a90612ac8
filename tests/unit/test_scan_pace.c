/* SPDX-License-Identifier: MIT */
/* How many keys a scan asks for, with simulated networks and servers. */
#include "commands/scan_pace.h"

#include <sys/param.h>

#include "check.h"

/* Makes this many calls, and returns the largest COUNT among them. */
static int
scan(struct scan_pace *p, int calls, int64_t round_trip_us, int64_t key_ns)
{
	int count, largest = 0;

	for (; calls > 0; calls--) {
		count = scan_pace_count(p);
		largest = MAX(largest, count);
		scan_pace_note(p, round_trip_us + (count - 1) * key_ns / 1000);
	}
	return largest;
}

static void
follows_distance_and_speed(void)
{
	static const struct {
		int round_trip_us, key_ns, hundreds;
	} rows[] = { { 0, 0, 10 }, { 100, 1000, 10 }, { 3000, 1000, 30 }, { 20000, 1000, 80 },
		{ 300000, 1000, 80 }, { 20000, 5000, 16 }, { 20000, 50000, 10 },
		{ 20000, 0, 100 } };
	struct scan_pace p;
	size_t i;
	int largest;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		scan_pace_init(&p);
		CHECK_EQ(scan_pace_count(&p), 1000);
		largest = scan(&p, 220, rows[i].round_trip_us, rows[i].key_ns);
		CHECK_EQ(largest / 100, rows[i].hundreds);
		CHECK_EQ(scan_pace_count(&p) / 100, rows[i].hundreds);
	}
}

static void
shrinks_when_the_server_slows_down(void)
{
	struct scan_pace p;

	scan_pace_init(&p);
	CHECK_EQ(scan(&p, 30, 20000, 1000) / 100, 80);
	scan(&p, 3, 20000, 5000);
	CHECK_EQ(scan_pace_count(&p) / 100, 16);
}

static void
ignores_one_late_answer(void)
{
	struct scan_pace p;
	int before;

	for (before = 0; before < 20; before++) {
		scan_pace_init(&p);
		scan(&p, before, 20000, 2000);
		scan(&p, 1, 2000000, 2000);
		CHECK_EQ(scan(&p, 20 - before, 20000, 2000) / 100, 40);
		CHECK_EQ(scan_pace_count(&p) / 100, 40);
	}
}

static void
corrects_a_slow_start(void)
{
	struct scan_pace p;

	scan_pace_init(&p);
	scan(&p, 4, 50000, 1000);
	CHECK_EQ(scan(&p, 50, 100, 1000) / 1000, 2);
	CHECK_EQ(scan_pace_count(&p), 1000);
}

int
main(void)
{
	CHECK_RUN(follows_distance_and_speed);
	CHECK_RUN(shrinks_when_the_server_slows_down);
	CHECK_RUN(ignores_one_late_answer);
	CHECK_RUN(corrects_a_slow_start);
	return check_done();
}
