/* SPDX-License-Identifier: MIT */
/*
 * parse: reads durations and numbers.  It uses only integers, since a double would
 * turn 2.007 s into a little more than 2007 ms, which would be rounded up to 2008.
 */
#include "util/parse.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#define DURATION_MAX_MS (INT64_C(1) << 53)

static const struct {
	const char *name;
	int64_t ms;
} units[] = {
	{ "", 1000 },
	{ "ms", 1 },
	{ "s", 1000 },
	{ "m", 60 * 1000 },
	{ "h", 3600 * 1000 },
	{ "d", 86400 * 1000 },
};

static size_t
count_leading_digits(const char *text)
{
	size_t n = 0;

	while (text[n] >= '0' && text[n] <= '9')
		n++;
	return n;
}

/* The number of milliseconds in a unit, or 0 if there is no such unit. */
static int64_t
get_unit_ms(const char *name)
{
	size_t i;

	for (i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (strcmp(units[i].name, name) == 0)
			return units[i].ms;
	return 0;
}

/* Converts len digits to a number.  Returns false if the text has another
 * character, or if the number is larger than max. */
static bool
digits_to_number(const char *text, size_t len, int64_t max, int64_t *value)
{
	int64_t n = 0, digit;
	size_t i;

	for (i = 0; i < len; i++) {
		digit = text[i] - '0';
		if (digit < 0 || digit > 9 || digit > max ||
		    n > (max - digit) / 10)
			return false;
		n = n * 10 + digit;
	}
	*value = n;
	return true;
}

/*
 * Converts the digits after the decimal point to milliseconds, rounded up: "25"
 * in "0.25m" is 15000.  unit_ms is the length of the unit.  The loop begins with
 * the last digit, and divides by ten after each one.  So the result is exact for
 * any number of digits, and ms can't overflow.
 */
static int64_t
fraction_to_ms(const char *digits, size_t len, int64_t unit_ms)
{
	bool has_remainder = false;
	int64_t ms = 0;

	while (len-- > 0) {
		ms += (digits[len] - '0') * unit_ms;
		has_remainder = has_remainder || ms % 10 != 0;
		ms /= 10;
	}
	return ms + (has_remainder ? 1 : 0);
}

int
parse_duration(const char *text, int64_t *ms, const char **why)
{
	const char *rest, *fraction = "";
	size_t len, fraction_len = 0;
	int64_t unit, n, fraction_ms;

	len = count_leading_digits(text);
	rest = text + len;
	if (*rest == '.') {
		fraction = rest + 1;
		fraction_len = count_leading_digits(fraction);
		rest = fraction + fraction_len;
	}
	unit = get_unit_ms(rest);
	if (len + fraction_len == 0 || unit == 0) {
		*why = "is not a duration (examples: 30, 500ms, 10m, 1d)";
		return -1;
	}
	fraction_ms = fraction_to_ms(fraction, fraction_len, unit);
	if (!digits_to_number(text, len, DURATION_MAX_MS / unit, &n) ||
	    n * unit > DURATION_MAX_MS - fraction_ms) {
		*why = "is too large";
		return -1;
	}
	*ms = n * unit + fraction_ms;
	return 0;
}

int
parse_count(const char *text, int64_t min, int64_t max, int64_t *value,
    const char **why)
{
	size_t len = count_leading_digits(text);
	int64_t n = 0;

	if (len == 0 || text[len] != '\0')
		*why = "is not a number";
	else if (!digits_to_number(text, len, INT64_MAX, &n) || n > max)
		*why = "is too large";
	else if (n < min)
		*why = "is too small";
	else {
		*value = n;
		return 0;
	}
	return -1;
}

/* Returns the number that the len bytes of text spell in decimal digits.  Returns -1 for any other
 * text, and if the number is not from min to max. */
int64_t
parse_digits(const char *text, size_t len, int64_t min, int64_t max)
{
	int64_t n;

	return len > 0 && digits_to_number(text, len, max, &n) && n >= min ? n :
									     -1;
}

/* Parses the number at the start of *text, which must be followed by a blank, and moves *text past
 * that blank.  Returns 0 or -1. */
int
parse_number_and_blank(const char **text, int64_t *value)
{
	size_t len = strcspn(*text, " ");
	int64_t n = parse_digits(*text, len, 0, INT64_MAX);

	if (n == -1 || (*text)[len] == '\0')
		return -1;
	*text += len + 1;
	*value = n;
	return 0;
}

int
parse_hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	if (c >= 'A' && c <= 'F')
		return c - 'A' + 10;
	return -1;
}
