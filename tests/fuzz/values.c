/* SPDX-License-Identifier: MIT */
/*
 * values: durations, counts, signals, and the slot of a key.
 */
#include "util/parse.h"
#include "util/signal_names.h"
#include "protocol/keys.h"
#include "fuzz.h"

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	char *text = fuzz_text(data, len), name[32];
	const char *why = NULL;
	struct keys keys;
	int64_t n;
	int number;

	if (parse_duration(text, &n, &why) == 0)
		MUST(n >= 0);
	else
		MUST(why != NULL);
	if (parse_count(text, -5, 5, &n, &why) == 0)
		MUST(n >= -5 && n <= 5);
	if (parse_count(text, INT64_MIN, INT64_MAX, &n, &why) == 0)
		MUST(*text == '-' || n >= 0);
	number = signal_parse(text);
	MUST(number == -1 || (number >= 1 && number <= 64));
	if (number != -1 && signal_name(number, name, sizeof(name)) != NULL &&
	    strncmp(name, "signal", 6) != 0)
		MUST(signal_parse(name) == number);
	MUST(keys_cluster_slot(text) >= 0 && keys_cluster_slot(text) < 16384);
	if (keys_init(&keys, "lock:", text) == 0) {
		/* All keys of a lock live on one node. */
		MUST(!keys_share_cluster_slot(&keys) ||
		    keys_cluster_slot(keys.queue) ==
			keys_cluster_slot(keys.lock));
		keys_destroy(&keys);
	}
	free(text);
	return 0;
}
