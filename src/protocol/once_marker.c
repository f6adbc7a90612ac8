/* SPDX-License-Identifier: MIT */
#include "protocol/once_marker.h"

#include <stdio.h>

#include "util/parse.h"

/* Parse the marker that a successful run with --once leaves: "ENDED_MS RUN_MS TOKEN". */
int
once_marker_parse(struct once_marker *marker, const char *text)
{
	if (parse_number_and_blank(&text, &marker->ended_ms) == -1 ||
	    parse_number_and_blank(&text, &marker->run_ms) == -1)
		return -1;
	snprintf(marker->token, sizeof(marker->token), "%s", text);
	return 0;
}
