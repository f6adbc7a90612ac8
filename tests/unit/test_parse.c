/* SPDX-License-Identifier: MIT */
/*
 * parse: durations to the millisecond, the largest one, and what is none;
 * counts; hex digits.
 */
#include <stdint.h>
#include <stdlib.h>

#include "util/parse.h"
#include "check.h"

static void
durations(void)
{
	static const struct {
		const char *text;
		int64_t ms;
	} good[] = {
		{ "0", 0 },
		{ "00", 0 },
		{ "0.0", 0 },
		{ "30", 30000 },
		{ "0030", 30000 },
		{ "0.5", 500 },
		{ ".5", 500 },
		{ "5.", 5000 },
		{ "5.s", 5000 },
		{ "1ms", 1 },
		{ "1.5ms", 2 },
		{ "0.0001ms", 1 },
		{ "1.000ms", 1 },
		{ "0.001", 1 },
		{ "0.0001", 1 },
		{ "0.0010001", 2 },
		{ "0.1", 100 },
		{ "0.3", 300 },
		{ "1.1s", 1100 },
		{ "4.35", 4350 },
		{ "8.2", 8200 },
		{ "1m", 60000 },
		{ "1.5m", 90000 },
		{ "0.00001m", 1 },
		{ "2h", 7200000 },
		{ "1d", 86400000 },
		{ "+1", 1000 },
		{ "30S", 30000 },
		{ "1w", 604800000 },
		{ "1day", 86400000 },
		{ "10min", 600000 },
		{ "10 Minutes", 600000 },
		{ "1h30m", 5400000 },
		{ "1h0m0s", 3600000 },
		{ "1h 30min", 5400000 },
		{ "1 hour, 30 mins", 5400000 },
		{ "55s500ms", 55500 },
		{ "2m3.5s", 123500 },
		{ "1500us", 2 },
		{ "500\xc2\xb5s500\xce\xbcs", 1 },
		{ "1ns", 1 },
		{ "0.5ms0.5ms", 1 },
		{ "PT5M", 300000 },
		{ "pt1h30m", 5400000 },
		{ "P1DT12H", 129600000 },
		{ "P2W", 1209600000 },
		{ "PT1,5S", 1500 },
		{ "P0Y0M1DT0H0M0S", 86400000 },
		{ "366d", 31622400000 },
		{ "0.999999999999999999999999999999s", 1000 },
		{ "0.000000000000000000000000000001d", 1 },
		{ "0.000000000000000000000000000000d", 0 },
		{ "9007199254740992ms", 9007199254740992 },
		{ "9007199254740991.5ms", 9007199254740992 },
		{ "9007199254740.992", 9007199254740992 },
		{ "00000000000000000000000000000000001", 1000 },
		{ "104249991d", 9007199222400000 },
	};
	struct fault why;
	int64_t ms;
	size_t i;

	for (i = 0; i < CHECK_COUNT(good); i++) {
		ms = -1;
		check_eq(parse_duration(good[i].text, &ms, &why), 0, good[i].text, __FILE__,
		    __LINE__);
		check_eq(ms, good[i].ms, good[i].text, __FILE__, __LINE__);
	}
}

static void
no_durations(void)
{
	static const char *const bad[] = {
		"",
		".",
		"s",
		"ms",
		".s",
		"-1",
		" 1",
		"1 ",
		"1e3",
		"0x10",
		"1.5.5",
		"1..5",
		"inf",
		"nan",
		"1\n",
		"1\t",
		"--1",
		"\xd9\xa1",
		"1\xc2\xa0",
		"1ms ",
		"1mss",
		"1h,",
		"1h-5m",
		"h30m",
		"P",
		"PT",
		"P1DT",
		"P1H",
		"PT1D",
		"PT1S1M",
		"P1T1S",
		"PT5",
		"PT-5S",
		"99999999999999999999x",
	};
	static const char *const large[] = {
		"9007199254740993ms",
		"9007199254740992.1ms",
		"9007199254740.9921",
		"9007199254741",
		"104249992d",
		"9223372036854775807",
		"9223372036854775808",
		"18446744073709551616ms",
		"18446744073709551617",
		"99999999999999999999999999999999999999d",
		"100000000000000000000000000.5ms",
	};
	struct fault why;
	int64_t ms = 42;
	size_t i;

	for (i = 0; i < CHECK_COUNT(bad); i++) {
		why = (struct fault) { 0 };
		check_eq(parse_duration(bad[i], &ms, &why), -1, bad[i], __FILE__, __LINE__);
		CHECK_STR(FAULT_TEXT(&why), "is not a duration (examples: 30, 500ms, 10m, 1d)");
	}
	for (i = 0; i < CHECK_COUNT(large); i++) {
		why = (struct fault) { 0 };
		check_eq(parse_duration(large[i], &ms, &why), -1, large[i], __FILE__, __LINE__);
		CHECK_STR(FAULT_TEXT(&why), "is too large");
	}
	CHECK_EQ(ms, 42);
}

static void
ambiguous_durations(void)
{
	static const struct {
		const char *text, *why;
	} rows[] = {
		{ "5M", "minutes or months" },
		{ "1H30M", "minutes or months" },
		{ "1month", "months or years" },
		{ "2y", "months or years" },
		{ "P5M", "for five minutes, write PT5M" },
		{ "P0.5Y", "months or years" },
		{ "1,5", "has a comma" },
		{ "1,500ms", "has a comma" },
		{ "1:30", "has a colon" },
		{ "1h30", "no unit after its last number" },
		{ "1h 30", "no unit after its last number" },
		{ "104249991d104249991d", "too large" },
	};
	struct fault why;
	int64_t ms;
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		check_eq(parse_duration(rows[i].text, &ms, &why), -1, rows[i].text, __FILE__,
		    __LINE__);
		CHECK_HAS(FAULT_TEXT(&why), rows[i].why);
	}
}

/* A random duration means the same as Go, systemd and ISO 8601 write it. */
static void
three_notations(void)
{
	char text[3][80];
	struct fault why;
	unsigned seed = 1;
	int round, i, d, h, m, s, milli, wrong = 0;
	int64_t ms, want;

	for (round = 0; round < 20000; round++) {
		d = rand_r(&seed) % 400;
		h = rand_r(&seed) % 24;
		m = rand_r(&seed) % 60;
		s = rand_r(&seed) % 60;
		milli = rand_r(&seed) % 1000;
		want = (((d * INT64_C(24) + h) * 60 + m) * 60 + s) * 1000 + milli;
		snprintf(text[0], sizeof(text[0]), "%dh%dm%d.%03ds", 24 * d + h, m, s, milli);
		snprintf(text[1], sizeof(text[1]), "%dw %d days %dh %dmin %ds %dus", d / 7, d % 7,
		    h, m, s, 1000 * milli);
		snprintf(text[2], sizeof(text[2]), "P%dDT%dH%dM%d.%03dS", d, h, m, s, milli);
		for (i = 0; i < 3; i++)
			wrong += parse_duration(text[i], &ms, &why) == -1 || ms != want;
	}
	CHECK_EQ(wrong, 0);
}

/* Every thousandth from 0.000 to 99.999 is exact. */
static void
every_millisecond(void)
{
	struct fault why;
	char text[32];
	int64_t ms, i, wrong = 0;

	for (i = 0; i < 100000; i++) {
		snprintf(text, sizeof(text), "%d.%03d", (int)(i / 1000), (int)(i % 1000));
		if (parse_duration(text, &ms, &why) == -1 || ms != i)
			wrong++;
	}
	CHECK_EQ(wrong, 0);
}

static void
counts(void)
{
	static const struct {
		const char *text;
		int64_t min, max, value;
		const char *why;
	} rows[] = {
		{ "0", 0, 255, 0, NULL },
		{ "255", 0, 255, 255, NULL },
		{ "000255", 0, 255, 255, NULL },
		{ "256", 0, 255, 0, "is too large" },
		{ "0", 1, 9, 0, "is too small" },
		{ "9223372036854775807", 0, INT64_MAX, INT64_MAX, NULL },
		{ "9223372036854775808", 0, INT64_MAX, 0, "is too large" },
		{ "18446744073709551616", 0, 9, 0, "is too large" },
		{ "18446744073709551617", 0, 9, 0, "is too large" },
		{ "", 0, 9, 0, "is not a number" },
		{ "-1", 0, 9, 0, "is not a number" },
		{ "+1", 0, 9, 0, "is not a number" },
		{ " 1", 0, 9, 0, "is not a number" },
		{ "1 ", 0, 9, 0, "is not a number" },
		{ "1.0", 0, 9, 0, "is not a number" },
		{ "0x1", 0, 9, 0, "is not a number" },
		{ "1e1", 0, 99, 0, "is not a number" },
		{ "1\n", 0, 9, 0, "is not a number" },
		{ "99999999999999999999x", 0, 9, 0, "is not a number" },
	};
	struct fault why;
	int64_t value;
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		why = (struct fault) { 0 };
		value = -1;
		check_eq(parse_count(rows[i].text, rows[i].min, rows[i].max, &value, &why),
		    rows[i].why == NULL ? 0 : -1, rows[i].text, __FILE__, __LINE__);
		check_str(why.cause, rows[i].why == NULL ? "" : rows[i].why, rows[i].text, __FILE__,
		    __LINE__);
		if (rows[i].why == NULL)
			CHECK_EQ(value, rows[i].value);
		check_eq(parse_digits(rows[i].text, strlen(rows[i].text), rows[i].min, rows[i].max),
		    rows[i].why == NULL ? rows[i].value : -1, rows[i].text, __FILE__, __LINE__);
	}
	CHECK_EQ(parse_digits("123", 2, 0, 99), 12);
	CHECK_EQ(parse_digits("1\0002", 3, 0, 999), -1);
}

static void
hex_digits(void)
{
	static const char digits[] = "0123456789abcdef0123456789ABCDEF";
	const char *at;
	int c, want;

	for (c = -128; c < 128; c++) {
		at = c == 0 ? NULL : strchr(digits, (unsigned char)c);
		want = at == NULL ? -1 : (int)(at - digits) % 16;
		CHECK_EQ(parse_hex_digit((char)c), want);
	}
}

int
main(void)
{
	CHECK_RUN(durations);
	CHECK_RUN(no_durations);
	CHECK_RUN(ambiguous_durations);
	CHECK_RUN(three_notations);
	CHECK_RUN(every_millisecond);
	CHECK_RUN(counts);
	CHECK_RUN(hex_digits);
	return check_done();
}
