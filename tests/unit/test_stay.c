/* SPDX-License-Identifier: MIT */
/*
 * stay: which grants a waiter has to check on a new connection.
 */
#include "check.h"
#include "lock/stay.h"

/* The events are: c, a request on a new connection; a, one on the same connection; s, it is slow;
 * o, that is the first outage; t, it times out; r, a refused write; h, the lock is held; g, a grant;
 * p, the answer comes on a spare.
 * In the result, G stands for a grant that needs a check, and U for one that is undone. */
static void
play(char *events)
{
	struct stay s = { .state = STAY_NONE };

	for (; *events != '\0'; events++) {
		if (*events == 'c' || *events == 'a')
			stay_note_request(&s, *events == 'c', 9000);
		else if (*events == 's')
			CHECK_EQ(stay_extend(&s, 2000), 7000);
		else if (*events == 'o')
			stay_note_outage(&s);
		else if (*events == 't')
			CHECK_EQ(stay_extend(&s, 9000), 0);
		else if (*events == 'r')
			stay_note_no_writes(&s, 1000);
		else if (*events == 'p')
			stay_note_spare(&s);
		else if (*events == 'h')
			stay_note_no_grant(&s);
		else
			*events = "gGU"[stay_note_grant(&s)];
	}
}

static void
grants(void)
{
	static const char *const rows[] = { "cg", "ctg", "csGcg", "csGcsg", "cshaGcg", "cstcg",
		"craGcg", "crcg", "csGchag", "csGchasG", "csGcraG", "csoUaaGcg", "csosU", "csoaG",
		"csotcg", "cpGcg", "cpGcpGcg", "csopU" };
	char got[20];
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		snprintf(got, sizeof(got), "%s", rows[i]);
		play(got);
		CHECK_STR(got, rows[i]);
	}
}

static void
refusals_count_for_one_connection(void)
{
	struct stay s = { .state = STAY_NONE };

	stay_note_no_writes(&s, 1000);
	stay_note_request(&s, false, 0);
	stay_note_no_writes(&s, 2000);
	CHECK_EQ(s.no_writes_since, 1000);

	stay_note_request(&s, true, 0);
	CHECK_EQ(s.no_writes_since, 0);
}

int
main(void)
{
	CHECK_RUN(grants);
	CHECK_RUN(refusals_count_for_one_connection);
	return check_done();
}
