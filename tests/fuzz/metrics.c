/* SPDX-License-Identifier: MIT */
/*
 * metrics: a metrics file, with its first line before what is given.  What is
 * understood is written as it was, and read again.
 */
#include "fuzz.h"
#include "output/metrics_text.h"

static const struct metric_def defs[] = {
	{ "rlock_runs_total", "# HELP rlock_runs_total Runs.\n# TYPE rlock_runs_total counter\n" },
	{ "rlock_wait_seconds_bucket",
	    "# HELP rlock_wait_seconds Wait.\n"
	    "# TYPE rlock_wait_seconds histogram\n" },
	{ "rlock_wait_seconds_sum", NULL },
	{ "rlock_wait_seconds_count", NULL },
};

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct buf text = { 0 }, first = { 0 }, second = { 0 };
	struct metrics_text s, again;
	const char *why = NULL;

	metrics_text_init(&s, defs, sizeof(defs) / sizeof(defs[0]));
	metrics_text_init(&again, defs, sizeof(defs) / sizeof(defs[0]));
	metrics_text_format(&s, &text);
	buf_put(&text, data, len);
	MUST(!text.failed);
	if (metrics_text_parse(&s, text.data, text.len, &why) == 0) {
		metrics_text_format(&s, &first);
		MUST(!first.failed);
		MUST(metrics_text_parse(&again, first.data, first.len, &why) == 0);
		metrics_text_format(&again, &second);
		MUST(!second.failed);
		MUST(first.len == second.len &&
		    (first.len == 0 || memcmp(first.data, second.data, first.len) == 0));
	} else
		MUST(why != NULL);
	buf_free(&text);
	buf_free(&first);
	buf_free(&second);
	metrics_text_free(&s);
	metrics_text_free(&again);
	return 0;
}
