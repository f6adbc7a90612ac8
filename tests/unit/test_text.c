/* SPDX-License-Identifier: MIT */
/* text: what is escaped, where a text may be cut, and the checksum that spreads the ids of
 * --shard. */
#include <stdio.h>
#include <string.h>

#include "util/text.h"
#include "check.h"

static void
escapes(void)
{
	static const struct {
		const char *text, *want;
	} rows[] = {
		{ "", "" },
		{ "plain text~", "plain text~" },
		{ "a\nb\rc\td", "a\\nb\\rc\\td" },
		{ "back\\slash", "back\\slash" },
		{ "\x01\x1b[31m\x7f", "\\x01\\x1b[31m\\x7f" },
		{ "\xc3\xa9 \xe2\x82\xac \xf0\x9f\x94\x92",
		    "\xc3\xa9 \xe2\x82\xac \xf0\x9f\x94\x92" },
		{ "\xc2\x80\xc2\x9b\xc2\x9f", "\\xc2\\x80\\xc2\\x9b\\xc2\\x9f" },
		{ "\xc2\xa0", "\xc2\xa0" },
		/* U+202E turns the text around, U+2028 ends the line; U+200D joins emoji. */
		{ "\xe2\x80\xae", "\\xe2\\x80\\xae" },
		{ "\xe2\x80\xa8", "\\xe2\\x80\\xa8" },
		{ "\xe2\x80\x8d", "\xe2\x80\x8d" },
		/* Not UTF-8: lone, cut, overlong, surrogate, too large. */
		{ "\x80\xbf", "\\x80\\xbf" },
		{ "\xc3", "\\xc3" },
		{ "\xe2\x82", "\\xe2\\x82" },
		{ "\xe2\x82x", "\\xe2\\x82x" },
		{ "\xc0\x80\xc1\xbf", "\\xc0\\x80\\xc1\\xbf" },
		{ "\xe0\x82\x80", "\\xe0\\x82\\x80" },
		{ "\xf0\x82\x82\xac", "\\xf0\\x82\\x82\\xac" },
		{ "\xed\xa0\x80", "\\xed\\xa0\\x80" },
		{ "\xed\x9f\xbf\xee\x80\x80", "\xed\x9f\xbf\xee\x80\x80" },
		{ "\xf4\x8f\xbf\xbf", "\xf4\x8f\xbf\xbf" },
		{ "\xf4\x90\x80\x80", "\\xf4\\x90\\x80\\x80" },
		{ "\xf5\x80\x80\x80\xff\xfe", "\\xf5\\x80\\x80\\x80\\xff\\xfe" },
		{ "\x9b", "\\x9b" },
	};
	char out[128];
	size_t i, n;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		n = text_escape(out, sizeof(out), rows[i].text, strlen(rows[i].text));
		check_str(out, rows[i].want, rows[i].text, __FILE__, __LINE__);
		CHECK_EQ(n, strlen(out));
	}
	CHECK_EQ(text_escape(out, sizeof(out), "a\0b", 3), 6);
	CHECK_STR(out, "a\\x00b");
}

static void
commands(void)
{
	static const struct {
		const char *text, *want;
	} rows[] = {
		{ "", "" },
		{ "##[##[", "##\\x5b##\\x5b" },
		{ "a###[b] ##vso[c]", "a###\\x5bb] ##vso\\x5bc]" },
		{ "[#[ ## [ ##a[", "[#[ ## [ ##a[" },
		{ "::a", "\\x3a:a" },
		{ "a\n  ::Error::b\n", "a\n  \\x3a:Error::b\n" },
		{ "\u00a0\u1680\u2000::a", "\u00a0\u1680\u2000\\x3a:a" },
		{ "\u200a\u202f::a", "\u200a\u202f\\x3a:a" },
		{ "\u205f\u3000::a", "\u205f\u3000\\x3a:a" },
		{ "a::b ::c::\n::1\n::", "a::b ::c::\n::1\n::" },
		{ "\u5907::a\n\xff::a", "\u5907::a\n\xff::a" },
	};
	char out[128];
	size_t i, n;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		n = text_escape_commands(out, rows[i].text, strlen(rows[i].text));
		out[n] = '\0';
		CHECK_STR(out, rows[i].want);
		CHECK(n <= 2 * strlen(rows[i].text));
	}
}

/* For any room: terminated, within it, and only whole pieces. */
static void
escape_cuts(void)
{
	static const char text[] = "a\n\xe2\x82\xac\x01z";
	static const char *const want[] = {
		NULL,
		"",
		"a",
		"a",
		"a\\n",
		"a\\n",
		"a\\n",
		"a\\n\xe2\x82\xac",
		"a\\n\xe2\x82\xac",
		"a\\n\xe2\x82\xac",
		"a\\n\xe2\x82\xac",
		"a\\n\xe2\x82\xac\\x01",
		"a\\n\xe2\x82\xac\\x01z",
		"a\\n\xe2\x82\xac\\x01z",
	};
	char out[32];
	size_t cap, n;

	for (cap = 0; cap < CHECK_COUNT(want); cap++) {
		memset(out, '!', sizeof(out));
		n = text_escape(out, cap, text, sizeof(text) - 1);
		CHECK_EQ(out[cap], '!');
		if (cap == 0)
			continue;
		CHECK_STR(out, want[cap]);
		CHECK_EQ(n, strlen(want[cap]));
	}
}

static void
cuts(void)
{
	static const char text[] = "a\xc3\xa9\xe2\x82\xac\xff\xe2\x82";
	static const size_t want[] = { 0, 1, 1, 3, 3, 3, 6, 7, 8, 9, 9 };
	size_t max;

	for (max = 0; max < CHECK_COUNT(want); max++)
		CHECK_EQ(text_len_fitting_bytes(text, sizeof(text) - 1, max), want[max]);
	CHECK_EQ(text_len_fitting_bytes("", 0, 0), 0);
}

/* "a", an e with an accent, a Chinese character, "b". */
static void
columns(void)
{
	static const char text[] = "a\xc3\xa9\xe4\xb8\xad\x62";
	static const size_t want[] = { 0, 1, 3, 3, 6, 7, 7 };
	size_t n;

	CHECK_EQ(text_count_columns(text, sizeof(text) - 1), 5);
	for (n = 0; n < CHECK_COUNT(want); n++)
		CHECK_EQ(text_len_fitting_columns(text, sizeof(text) - 1, n), want[n]);
	/* The euro sign is narrow.  U+231A, a watch, has the same first byte, and is wide. */
	CHECK_EQ(text_count_columns("\xe2\x82\xac", 3), 1);
	CHECK_EQ(text_len_fitting_columns("\xe2\x82\xac!", 4, 1), 3);
	CHECK_EQ(text_count_columns("\xe2\x8c\x9a", 3), 2);
	/* What will be escaped counts as its escape. */
	CHECK_EQ(text_count_columns("\xe2\x82\xac", 1), 4);
	CHECK_EQ(text_count_columns("a\n", 2), 3);
	/* A Thai letter and the vowel above it. */
	CHECK_EQ(text_count_columns("\xe0\xb8\x81\xe0\xb8\xb4", 6), 1);
}

#define IDS 100000
#define SHARDS 10

static void
check_text(const char *text, uint32_t want)
{
	CHECK_EQ(text_crc32(text, strlen(text)), want);
}

/* CRC-32/ISO-HDLC, as of zlib, PNG and Ethernet: its check value, and others
 * that gzip(1) writes. */
static void
known_values(void)
{
	check_text("123456789", UINT32_C(0xcbf43926));
	check_text("", 0);
	check_text("a", UINT32_C(0xe8b7be43));
	CHECK_EQ(text_crc32("\0\0\0\0", 4), UINT32_C(0x2144df1c));
	CHECK_EQ(text_crc32("\xff\xff\xff\xff", 4), UINT32_MAX);
}

/* The numbers of ids that look alike, as those of users and files do. */
static void
check_spread(const char *before, const char *after)
{
	int counts[SHARDS] = { 0 }, i;
	char id[64];

	for (i = 0; i < IDS; i++) {
		snprintf(id, sizeof(id), "%s%d%s", before, i, after);
		counts[text_crc32(id, strlen(id)) % SHARDS]++;
	}
	for (i = 0; i < SHARDS; i++)
		CHECK(counts[i] > IDS / SHARDS * 97 / 100 && counts[i] < IDS / SHARDS * 103 / 100);
}

static void
spread(void)
{
	check_spread("", "");
	check_spread("user-", "");
	check_spread("/data/in/", ".csv");
}

static void
numbers(void)
{
	char out[TEXT_SECONDS_MAX];

	CHECK_STR(text_format_seconds(3250, out), "3.25");
	CHECK_STR(text_format_seconds(69, out), "0.06");
}

int
main(void)
{
	CHECK_RUN(escapes);
	CHECK_RUN(commands);
	CHECK_RUN(escape_cuts);
	CHECK_RUN(cuts);
	CHECK_RUN(columns);
	CHECK_RUN(known_values);
	CHECK_RUN(spread);
	CHECK_RUN(numbers);
	return check_done();
}
