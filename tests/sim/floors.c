/* SPDX-License-Identifier: MIT */
#include "floors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct {
	const char *name, *text;
	long long count, least;
} floors[FLOORS] = {
	[FLOOR_YIELDS] = { .name = "yield", .text = "a run has let other hosts go first" },
	[FLOOR_YIELDS_IN_OUTAGE] = { .name = "yield-restart",
	    .text = "the server has restarted during a yield" },
	[FLOOR_LATE] = { .name = "late", .text = "a late release has arrived" },
	[FLOOR_LATE_IN_HOLD_BACK] = { .name = "late-hold-back",
	    .text = "a late release has met a hold-back" },
	[FLOOR_LATE_AFTER_RESULT] = { .name = "late-result",
	    .text = "a late release has met the result of a later run" },
};

void
floors_count(enum floor floor)
{
	floors[floor].count++;
}

/* Returns the end of the NAME=COUNT that the text begins with, or NULL. */
static const char *
set_one(const char *text)
{
	for (int i = 0; i < FLOORS; i++) {
		size_t len = strlen(floors[i].name);
		char *end;

		if (strncmp(text, floors[i].name, len) != 0 || text[len] != '=')
			continue;
		floors[i].least = strtoll(text + len + 1, &end, 10);
		return end != text + len + 1 ? end : NULL;
	}
	return NULL;
}

bool
floors_set(const char *list)
{
	const char *end = set_one(list);

	while (end != NULL && *end == ',')
		end = set_one(end + 1);
	return end != NULL && *end == '\0';
}

bool
floors_report(void)
{
	bool are_reached = true;

	for (int i = 0; i < FLOORS; i++)
		if (floors[i].count > 0)
			printf("%8lld %s: %s\n", floors[i].count, floors[i].name, floors[i].text);

	for (int i = 0; i < FLOORS; i++) {
		if (floors[i].count >= floors[i].least)
			continue;
		printf("%s has occurred %lld times, and its floor is %lld\n", floors[i].name,
		    floors[i].count, floors[i].least);
		are_reached = false;
	}
	return are_reached;
}
