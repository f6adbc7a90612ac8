/* SPDX-License-Identifier: MIT */
#include "util/text.h"

#include <ctype.h>
#include <inttypes.h>
#include <locale.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <wchar.h>

size_t
text_char_len(const char *text, size_t len)
{
	/* least[n] is the smallest code point that needs n bytes. */
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };
	uint32_t byte = (unsigned char)text[0];
	size_t size;

	if (byte < 0x80)
		return 1;
	if (byte < 0xc0 || byte > 0xf4)
		return 0;

	if (byte >= 0xf0)
		size = 4;
	else if (byte >= 0xe0)
		size = 3;
	else
		size = 2;

	if (size > len)
		return 0;
	for (size_t i = 1; i < size; i++)
		if ((text[i] & 0xc0) != 0x80)
			return 0;

	uint32_t code = text_code_point(text, size);
	if (code < least[size] || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff))
		return 0;
	return size;
}

uint32_t
text_code_point(const char *text, size_t char_len)
{
	uint32_t code = (unsigned char)text[0];

	if (char_len > 1)
		code &= 0x7fu >> char_len;
	for (size_t i = 1; i < char_len; i++)
		code = code << 6 | (text[i] & 0x3f);
	return code;
}

bool
text_is_control(uint32_t code)
{
	/* The joiners U+200C and U+200D are not here: Persian, Indic scripts and
	 * emoji need them. */
	static const uint32_t ranges[][2] = {
		{ 0x00, 0x1f },	    /* C0 */
		{ 0x7f, 0x9f },	    /* DEL, C1 */
		{ 0x061c, 0x061c }, /* direction */
		{ 0x200b, 0x200b }, /* a zero-width space */
		{ 0x200e, 0x200f }, /* direction */
		{ 0x2028, 0x202e }, /* line ends, direction */
		{ 0x2060, 0x206f }, /* invisible operators, bidi controls */
		{ 0xfeff, 0xfeff }, /* byte order mark */
		{ 0xfff9, 0xfffb }, /* annotations */
	};

	for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]) && code >= ranges[i][0]; i++)
		if (code <= ranges[i][1])
			return true;
	return false;
}

static size_t
escape_byte(char c, char *out, size_t cap)
{
	switch (c) {
	case '\n':
		return (size_t)snprintf(out, cap, "\\n");
	case '\r':
		return (size_t)snprintf(out, cap, "\\r");
	case '\t':
		return (size_t)snprintf(out, cap, "\\t");
	}
	return (size_t)snprintf(out, cap, "\\x%02x", (unsigned)(unsigned char)c);
}

size_t
text_escape_part(char *out, size_t cap, const char *text, size_t len, size_t *used)
{
	char piece[8];
	size_t done = 0, i = 0;

	*used = 0;
	if (cap == 0)
		return 0;

	while (i < len) {
		const char *from = text + i;
		size_t n = text_char_len(from, len - i);
		size_t step = n;
		if (n == 0 || text_is_control(text_code_point(from, n))) {
			n = escape_byte(*from, piece, sizeof(piece));
			from = piece;
			step = 1;
		}

		if (n >= cap - done)
			break;
		memcpy(out + done, from, n);
		done += n;
		i += step;
	}

	out[done] = '\0';
	*used = i;
	return done;
}

size_t
text_escape(char *out, size_t cap, const char *text, size_t len)
{
	size_t used;

	return text_escape_part(out, cap, text, len, &used);
}

static bool
ends_with(const char *text, size_t len, const char *end)
{
	size_t n = strlen(end);

	return len >= n && memcmp(text + len - n, end, n) == 0;
}

bool
text_is_command_bracket(const char *text, size_t at)
{
	return text[at] == '[' && (ends_with(text, at, "##") || ends_with(text, at, "##vso"));
}

/* GitHub's runner skips all of Unicode's spaces at the start of a line. */
static bool
is_space(uint32_t code)
{
	return code == ' ' || code == 0xa0 || code == 0x1680 ||
	    (code >= 0x2000 && code <= 0x200a) || code == 0x202f || code == 0x205f ||
	    code == 0x3000;
}

/* Returns the first colon if the line begins like a command, or else NULL. */
static const char *
find_command_colon(const char *line, size_t len)
{
	size_t n;

	for (; len >= 3; line += n, len -= n) {
		if (memcmp(line, "::", 2) == 0 && isalpha((unsigned char)line[2]))
			return line;

		n = text_char_len(line, len);
		if (n == 0 || !is_space(text_code_point(line, n)))
			break;
	}
	return NULL;
}

size_t
text_escape_commands(char *out, const char *text, size_t len)
{
	const char *colon = NULL;
	char piece[8];
	size_t done = 0;

	for (size_t i = 0; i < len; i++) {
		if (i == 0 || text[i - 1] == '\n')
			colon = find_command_colon(text + i, len - i);

		if (text + i == colon || text_is_command_bracket(text, i)) {
			size_t n = escape_byte(text[i], piece, sizeof(piece));
			memcpy(out + done, piece, n);
			done += n;
		} else
			out[done++] = text[i];
	}
	return done;
}

size_t
text_len_fitting_bytes(const char *text, size_t len, size_t max)
{
	size_t i = 0;

	if (len <= max)
		return len;

	while (i < max) {
		size_t n = text_char_len(text + i, len - i);
		if (n == 0)
			n = 1;
		if (n > max - i)
			break;
		i += n;
	}
	return i;
}

/* The output is UTF-8 whatever the user's locale is, so use the widths of the locale C.UTF-8.  If
 * that locale is missing, or does not know the character, guess, and prefer too many columns. */
static size_t
columns_of_code_point(uint32_t code)
{
	static locale_t utf8;
	static bool loaded;
	int columns = -1;

	if (code < 0x80)
		return 1;

	if (!loaded)
		utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	loaded = true;

	if (utf8 != (locale_t)0) {
		locale_t old = uselocale(utf8);
		columns = wcwidth((wchar_t)code);
		uselocale(old);
	}

	if (columns >= 0)
		return (size_t)columns;
	if (code < 0x1100 || (code >= 0x2000 && code < 0x2300))
		return 1;
	return 2;
}

/* Measures the first character of text, and sets *step to its length. */
static size_t
columns_of_char(const char *text, size_t len, size_t *step)
{
	char escape[8];

	*step = text_char_len(text, len);
	if (*step > 0 && !text_is_control(text_code_point(text, *step)))
		return columns_of_code_point(text_code_point(text, *step));

	*step = 1;
	return escape_byte(text[0], escape, sizeof(escape));
}

size_t
text_count_columns(const char *text, size_t len)
{
	size_t step, n = 0;

	for (size_t i = 0; i < len; i += step)
		n += columns_of_char(text + i, len - i, &step);
	return n;
}

size_t
text_len_fitting_columns(const char *text, size_t len, size_t columns)
{
	size_t i, step, n = 0;

	for (i = 0; i < len; i += step) {
		n += columns_of_char(text + i, len - i, &step);
		if (n > columns)
			break;
	}
	return i;
}

const char *
text_format_seconds(int64_t ms, char out[TEXT_SECONDS_MAX])
{
	snprintf(out, TEXT_SECONDS_MAX, "%" PRId64 ".%02d", ms / 1000, abs((int)(ms % 1000)) / 10);
	return out;
}

bool
text_is_same(const char *a, const char *b)
{
	if (a == NULL || b == NULL)
		return a == b;
	return strcmp(a, b) == 0;
}

void
text_free_secret(char *secret)
{
	if (secret != NULL)
		explicit_bzero(secret, strlen(secret));
	free(secret);
}

uint32_t
text_crc32(const void *data, size_t len)
{
	const unsigned char *p = data;
	uint32_t crc = UINT32_MAX;

	/* The usual table is not needed, since all texts are short, such as the name of a lock. */
	for (; len > 0; len--) {
		crc ^= *p++;
		for (int bit = 0; bit < 8; bit++)
			crc = crc >> 1 ^ (crc & 1 ? UINT32_C(0xedb88320) : 0);
	}
	return ~crc;
}

const char *
text_format_local_time(int64_t ms, char *out, size_t cap)
{
	time_t s = (time_t)(ms / 1000);
	struct tm tm;

	if (ms < 0 || ms > TEXT_TIME_MAX_MS || localtime_r(&s, &tm) == NULL ||
	    strftime(out, cap, "%Y-%m-%d %H:%M:%S", &tm) == 0)
		out[0] = '\0';
	return out;
}

const char *
text_format_utc(int64_t wall_ms, char out[TEXT_UTC_MAX])
{
	time_t s = (time_t)(wall_ms / 1000);
	struct tm tm;
	char day[32];

	if (gmtime_r(&s, &tm) == NULL || strftime(day, sizeof(day), "%Y-%m-%dT%H:%M:%S", &tm) == 0)
		return "";
	snprintf(out, TEXT_UTC_MAX, "%s.%03dZ", day, (int)(wall_ms % 1000));
	return out;
}

const char *
text_format_duration(int64_t ms, char out[TEXT_DURATION_MAX])
{
	/* Use the largest unit that gives a number of at least 2. */
	static const struct {
		int64_t ms;
		const char *name;
	} units[] = { { 86400000, "d" }, { 3600000, "h" }, { 60000, "min" } };
	int64_t unit = 1000;
	const char *name = "s";

	if (ms < 0)
		return strcpy(out, "no expiry");

	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		if (ms >= 2 * units[i].ms) {
			unit = units[i].ms;
			name = units[i].name;
			break;
		}

	snprintf(out, TEXT_DURATION_MAX, "%" PRId64 ".%d %s", ms / unit,
	    (int)(ms % unit * 10 / unit), name);
	return out;
}

const char *
text_format_exact_duration(int64_t ms, char out[TEXT_DURATION_MAX])
{
	static const struct {
		const char *name;
		int64_t ms;
	} units[] = { { "d", 86400000 }, { "h", 3600000 }, { "m", 60000 }, { "s", 1000 },
		{ "ms", 1 } };
	size_t i = 0;

	while (ms % units[i].ms != 0)
		i++;
	snprintf(out, TEXT_DURATION_MAX, "%" PRId64 "%s", ms / units[i].ms, units[i].name);
	return out;
}

void
text_append(char *out, size_t cap, const char *format, ...)
{
	size_t len = strlen(out);
	va_list args;

	va_start(args, format);
	vsnprintf(out + len, cap - len, format, args);
	va_end(args);
}
