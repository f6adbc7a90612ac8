/* SPDX-License-Identifier: MIT */
/*
 * periods: for each line "SECONDS CRON_TZ=ZONE FIELDS" of stdin, prints the last
 * scheduled time up to SECONDS and the two after it, or the error.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "schedule/schedule.h"

int
main(void)
{
	struct schedule s;
	struct period p;
	struct fault fault;
	char line[400], *text;
	int64_t at;

	while (fgets(line, sizeof(line), stdin) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		at = strtoll(line, &text, 10);
		if (schedule_parse(&s, text, &fault) == -1)
			puts(FAULT_TEXT(&fault));
		else if (schedule_find_period(&s, s.zone, at * 1000, &p) == -1)
			puts("this time never comes");
		else
			printf("%" PRId64 " %" PRId64 " %" PRId64 "\n", p.start_ms / 1000,
			    p.next_ms / 1000, p.after_next_ms / 1000);
	}
	return 0;
}
