/* SPDX-License-Identifier: MIT */
/*
 * parse: reads durations and numbers.  It uses only integers, since a double would
 * turn 2.007 s into a little more than 2007 ms, which would be rounded up to 2008.
 */
#include "util/parse.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define DURATION_MAX_MS (INT64_C(1) << 53)

/* Lengths in nanoseconds. */
#define MS INT64_C(1000000)
#define SECOND (1000 * MS)
#define MINUTE (60 * SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)
#define WEEK (7 * DAY)
#define VARIES (-1) /* a month or a year */

static int
refuse_as_no_duration(struct fault *why)
{
	return fault_refuse(why, "examples: 30, 500ms, 10m, 1d", "is not a duration");
}

/* The units of Go and of systemd, and their usual plurals.  Go takes both the
 * micro sign and the Greek letter mu. */
static const struct {
	const char *names;
	int64_t ns;
} units[] = {
	{ "ns nsec nanosecond nanoseconds", 1 },
	{ "us \xc2\xb5s \xce\xbcs usec microsecond microseconds", 1000 },
	{ "ms msec msecs millisecond milliseconds", MS },
	{ "s sec secs second seconds", SECOND },
	{ "m min mins minute minutes", MINUTE },
	{ "h hr hrs hour hours", HOUR },
	{ "d day days", DAY },
	{ "w wk week weeks", WEEK },
	{ "mo month months y yr year years", VARIES },
};

/* A number such as 1.25, as the digits before and after its point. */
struct decimal {
	const char *whole, *fraction;
	size_t whole_len, fraction_len;
};

/* The sum of the parts of a duration.  2^53 ms have too many nanoseconds for
 * one int64_t. */
struct sum {
	int64_t ms, ns;
	bool too_large;
};

static size_t
count_leading_digits(const char *text)
{
	return strspn(text, "0123456789");
}

bool
parse_is_one_of(const char *text, size_t len, const char *words)
{
	size_t n;

	for (; *words != '\0'; words += n + (words[n] == ' ')) {
		n = strcspn(words, " ");
		if (n == len && strncasecmp(words, text, len) == 0)
			return true;
	}
	return false;
}

/* The length of a unit in ns, VARIES, or 0 if there is no such unit. */
static int64_t
get_unit_ns(const char *name, size_t len)
{
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (parse_is_one_of(name, len, units[i].names))
			return units[i].ns;
	return 0;
}

/* Converts len digits to a number.  Returns false if the text has another
 * character, or if the number is larger than max. */
static bool
digits_to_number(const char *text, size_t len, int64_t max, int64_t *value)
{
	int64_t n = 0;

	for (size_t i = 0; i < len; i++) {
		int64_t digit = text[i] - '0';
		if (digit < 0 || digit > 9 || digit > max || n > (max - digit) / 10)
			return false;
		n = n * 10 + digit;
	}
	*value = n;
	return true;
}

/*
 * Converts the digits after the decimal point to nanoseconds, rounded up.  The
 * loop begins with the last digit, and divides by ten after each one.  So the
 * result is exact for any number of digits, and ns can't overflow.
 */
static int64_t
fraction_to_ns(const char *digits, size_t len, int64_t unit_ns)
{
	bool has_remainder = false;
	int64_t ns = 0;

	while (len-- > 0) {
		ns += (digits[len] - '0') * unit_ns;
		has_remainder = has_remainder || ns % 10 != 0;
		ns /= 10;
	}
	return ns + (has_remainder ? 1 : 0);
}

/* Moves *text past a number whose decimal point is one of `points`.  Returns
 * false if there is no digit. */
static bool
read_decimal(const char **text, const char *points, struct decimal *d)
{
	const char *at = *text;

	*d = (struct decimal) { at, "", count_leading_digits(at), 0 };
	at += d->whole_len;
	if (strspn(at, points) > 0) {
		d->fraction = ++at;
		d->fraction_len = count_leading_digits(at);
	}

	*text = at + d->fraction_len;
	return d->whole_len + d->fraction_len > 0;
}

static void
add_part(struct sum *sum, const struct decimal *d, int64_t unit_ns)
{
	int64_t max = unit_ns < MS ? INT64_MAX : DURATION_MAX_MS / (unit_ns / MS);
	int64_t n;

	if (sum->too_large || !digits_to_number(d->whole, d->whole_len, max, &n)) {
		sum->too_large = true;
		return;
	}

	if (unit_ns < MS) {
		sum->ms += n / (MS / unit_ns);
		sum->ns += n % (MS / unit_ns) * unit_ns;
	} else
		sum->ms += n * (unit_ns / MS);
	sum->ns += fraction_to_ns(d->fraction, d->fraction_len, unit_ns);

	sum->ms += sum->ns / MS;
	sum->ns %= MS;
	sum->too_large = sum->ms + (sum->ns > 0) > DURATION_MAX_MS;
}

/* Adds up "30", "1h30m" or "1 hour, 30 min". */
static int
add_parts(const char *text, struct sum *sum, struct fault *why)
{
	struct decimal d;
	bool first = true;

	for (; first || *text != '\0'; first = false) {
		if (!first)
			text += strspn(text, ", \t");
		if (!read_decimal(&text, ".", &d))
			return refuse_as_no_duration(why);

		if (*text == ',' && count_leading_digits(text + 1) > 0)
			return fault_refuse(why, "write 1.5 or 1500",
			    "has a comma, which could separate decimals or thousands");
		if (*text == ':' && count_leading_digits(text + 1) > 0)
			return fault_refuse(why, "write 1h30m or 1m30s",
			    "has a colon, but no units");
		/* For systemd, the 30 in "1h 30" is seconds.  For people, it is
		 * minutes. */
		if (*text == '\0' && !first)
			return fault_refuse(why, "example: 1h30m",
			    "has no unit after its last number");
		if (*text == '\0') {
			add_part(sum, &d, SECOND);
			return 0;
		}

		text += strspn(text, " \t");
		size_t len = strcspn(text, "0123456789., \t");
		if (len == 1 && *text == 'M')
			return fault_refuse(why, "write m for minutes",
			    "has the unit M, which could mean minutes or months");
		int64_t unit = get_unit_ns(text, len);
		if (unit == VARIES)
			return fault_refuse(why, "write days: 30d",
			    "has months or years, whose length varies");
		if (unit == 0)
			return refuse_as_no_duration(why);

		add_part(sum, &d, unit);
		text += len;
	}
	return 0;
}

/* Adds up what follows the P of ISO 8601, such as "1DT12H". */
static int
add_iso_parts(const char *text, struct sum *sum, struct fault *why)
{
	static const char order[] = "YMWDTHMS";
	static const int64_t ns[] = { VARIES, VARIES, WEEK, DAY, 0, HOUR, MINUTE, SECOND };
	const char *next = order, *const t = strchr(order, 'T');
	struct decimal d;

	do {
		if (toupper((unsigned char)*text) == 'T' && next <= t) {
			next = t + 1;
			text++;
		}

		if (!read_decimal(&text, ".,", &d) || *text == '\0')
			return refuse_as_no_duration(why);
		const char *unit = strchr(next, toupper((unsigned char)*text++));
		if (unit == NULL || (next <= t && unit >= t))
			return refuse_as_no_duration(why);
		next = unit + 1;

		/* Some libraries always write all parts: P0Y0M1DT0H0M0S. */
		if (ns[unit - order] != VARIES)
			add_part(sum, &d, ns[unit - order]);
		else if (strspn(d.whole, "0") < d.whole_len ||
		    strspn(d.fraction, "0") < d.fraction_len)
			return fault_refuse(why, "for five minutes, write PT5M",
			    "has months or years, whose length varies");
	} while (*text != '\0');
	return 0;
}

int
parse_duration(const char *text, int64_t *ms, struct fault *why)
{
	struct sum sum = { 0 };
	int status;

	text += *text == '+';
	if (*text == 'P' || *text == 'p')
		status = add_iso_parts(text + 1, &sum, why);
	else
		status = add_parts(text, &sum, why);
	if (status == -1)
		return -1;
	if (sum.too_large)
		return fault_set_usage(why, "is too large");

	*ms = sum.ms + (sum.ns > 0);
	return 0;
}

int
parse_yes_or_no(const char *text, size_t len)
{
	if (parse_is_one_of(text, len, "yes y true t on 1"))
		return 1;
	return parse_is_one_of(text, len, "no n false f off 0") ? 0 : -1;
}

int
parse_count(const char *text, int64_t min, int64_t max, int64_t *value, struct fault *why)
{
	size_t len = count_leading_digits(text);
	int64_t n = 0;

	if (len == 0 || text[len] != '\0')
		return fault_set_usage(why, "is not a number");
	if (!digits_to_number(text, len, INT64_MAX, &n) || n > max)
		return fault_set_usage(why, "is too large");
	if (n < min)
		return fault_set_usage(why, "is too small");

	*value = n;
	return 0;
}

int64_t
parse_digits(const char *text, size_t len, int64_t min, int64_t max)
{
	int64_t n;

	if (len == 0 || !digits_to_number(text, len, max, &n) || n < min)
		return -1;
	return n;
}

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

int
parse_hex_byte(const char *text)
{
	if (parse_hex_digit(text[0]) == -1 || parse_hex_digit(text[1]) == -1)
		return -1;
	return parse_hex_digit(text[0]) << 4 | parse_hex_digit(text[1]);
}
