/* SPDX-License-Identifier: MIT */
/*
 * once_marker: the text that a successful run with --once leaves on the server, so that
 * other hosts do not run the command again: "ENDED_MS RUN_MS TOKEN".  The text for a job with
 * --every is longer, and ends with the same three values (scripts/job.lua).
 */
#ifndef RLOCK_ONCE_MARKER_H
#define RLOCK_ONCE_MARKER_H

#include <stdint.h>

#include "util/holder_token.h"

struct once_marker {
	int64_t	 ended_ms;	/* when the run ended, by the server's clock, in ms
				   since 1970 */
	int64_t	 run_ms;	/* how long the command took */
	char	 token[TOKEN_MAX];	/* says who ran the command.  A long token is cut */
};

/* Returns 0, or -1 if text does not have this format. */
int once_marker_parse(struct once_marker *marker, const char *text);

#endif
