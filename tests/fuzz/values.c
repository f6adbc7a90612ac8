/* SPDX-License-Identifier: MIT */
/*
 * values: durations, counts, signals, the cleaning of a value, and the slot of a key.
 */
#include "util/clean.h"
#include "util/parse.h"
#include "util/signal_names.h"
#include "protocol/keys.h"
#include "fuzz.h"

static bool
is_within(struct span part, struct span whole)
{
	return part.at >= whole.at && part.at + part.len <= whole.at + whole.len;
}

/* Cleaning only takes away, and a list of URLs comes to an end. */
static void
check_cleaning(struct span text)
{
	struct span line = clean_line(text), list = text;
	size_t left;

	MUST(is_within(line, text) && is_within(clean_word(text), text));
	MUST(span_count(line, "\r\n") == 0 && !span_ends_with(line, "\r"));
	while ((left = list.len) > 0) {
		MUST(is_within(clean_next_url(&list), text));
		MUST(list.len < left);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	char *text = fuzz_text(data, len), name[32];
	struct fault why = { 0 };
	struct keys keys;
	int64_t n;
	int number;

	check_cleaning(span_from_text(text));
	if (parse_duration(text, &n, &why) == 0)
		MUST(n >= 0 && n <= INT64_C(1) << 53);
	else
		MUST(why.cause[0] != '\0');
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
		    keys_cluster_slot(keys.name[KEY_QUEUE]) ==
			keys_cluster_slot(keys.name[KEY_LOCK]));
		keys_destroy(&keys);
	}
	free(text);
	return 0;
}
