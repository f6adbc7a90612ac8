/* SPDX-License-Identifier: MIT */
#include "util/clean.h"

#include <stdio.h>
#include <string.h>

#include "util/text.h"

/* The kinds of stray characters around a value.  The order matters: a search for one kind also
 * finds the kinds before it. */
enum stray_kind { STRAY_LINE, STRAY_BLANK, STRAY_QUOTE };

static const struct stray {
	enum stray_kind kind;
	const char *bytes, *name;
	const char *closed_by; /* the closing quote, if this is an opening one; else NULL */
} strays[] = {
	{ STRAY_LINE, "\r", "a carriage return", NULL },
	{ STRAY_LINE, "\n", "a line feed", NULL },
	{ STRAY_LINE, "\xef\xbb\xbf", "a byte order mark (U+FEFF)", NULL },
	{ STRAY_BLANK, " ", "a space", NULL },
	{ STRAY_BLANK, "\t", "a tab", NULL },
	{ STRAY_BLANK, "\v", "a vertical tab", NULL },
	{ STRAY_BLANK, "\f", "a form feed", NULL },
	{ STRAY_BLANK, "\xc2\xa0", "a no-break space (U+00A0)", NULL },
	{ STRAY_BLANK, "\xe2\x80\x89", "a thin space (U+2009)", NULL },
	{ STRAY_BLANK, "\xe2\x80\x8b", "a zero-width space (U+200B)", NULL },
	{ STRAY_BLANK, "\xe2\x80\x8e", "an invisible character (U+200E)", NULL },
	{ STRAY_BLANK, "\xe2\x80\x8f", "an invisible character (U+200F)", NULL },
	{ STRAY_BLANK, "\xe2\x80\xaf", "a no-break space (U+202F)", NULL },
	{ STRAY_BLANK, "\xe2\x81\xa0", "an invisible character (U+2060)", NULL },
	{ STRAY_BLANK, "\xe3\x80\x80", "a wide space (U+3000)", NULL },
	{ STRAY_QUOTE, "\"", "a quote (\")", "\"" },
	{ STRAY_QUOTE, "'", "a quote (')", "'" },
	{ STRAY_QUOTE, "`", "a quote (`)", "`" },
	{ STRAY_QUOTE, "\xe2\x80\x98", "a quote (U+2018)", "\xe2\x80\x99" },
	{ STRAY_QUOTE, "\xe2\x80\x99", "a quote (U+2019)", NULL },
	{ STRAY_QUOTE, "\xe2\x80\x9c", "a quote (U+201C)", "\xe2\x80\x9d" },
	{ STRAY_QUOTE, "\xe2\x80\x9d", "a quote (U+201D)", "\xe2\x80\x9d" },
	{ STRAY_QUOTE, "\xe2\x80\x9e", "a quote (U+201E)", "\xe2\x80\x9c" },
};

#define STRAYS_END (strays + sizeof(strays) / sizeof(strays[0]))

/* Finds the stray character, of a kind up to `most`, with which the text begins or ends. */
static const struct stray *
find_stray(struct span text, bool (*is_at_edge)(struct span, const char *), enum stray_kind most)
{
	for (const struct stray *s = strays; s < STRAYS_END && s->kind <= most; s++)
		if (is_at_edge(text, s->bytes))
			return s;
	return NULL;
}

static struct span
skip_strays(struct span text, enum stray_kind most)
{
	const struct stray *s;

	while ((s = find_stray(text, span_begins_with, most)) != NULL)
		text = span_skip(text, strlen(s->bytes));
	return text;
}

static struct span
trim(struct span text, enum stray_kind most)
{
	const struct stray *s;

	/* $(cat FILE) drops the NUL bytes of a file in UTF-16.  This leaves its
	 * ASCII text, after the byte order mark of UTF-16. */
	if (text.len > 2 &&
	    (span_begins_with(text, "\xff\xfe") || span_begins_with(text, "\xfe\xff")))
		text = span_skip(text, 2);

	text = skip_strays(text, most);
	while ((s = find_stray(text, span_ends_with, most)) != NULL)
		text.len -= strlen(s->bytes);
	return text;
}

struct span
clean_line(struct span text)
{
	return trim(text, STRAY_LINE);
}

struct span
clean_blanks(struct span text)
{
	return trim(text, STRAY_BLANK);
}

struct span
clean_quotes(struct span text)
{
	const struct stray *s = find_stray(text, span_begins_with, STRAY_QUOTE);

	if (s == NULL || s->closed_by == NULL)
		return text;

	struct span inner = span_skip(text, strlen(s->bytes));
	if (!span_ends_with(inner, s->closed_by))
		return text;
	inner.len -= strlen(s->closed_by);

	/* "a" "b" is two texts in quotes, not one. */
	return span_contains(inner, s->closed_by) ? text : inner;
}

struct span
clean_word(struct span text)
{
	return clean_blanks(clean_quotes(clean_blanks(text)));
}

/* Whether text begins with a URL.  The path of a socket may itself contain ",/", so a '/' begins a
 * new URL only after whitespace, not directly after a comma. */
static bool
begins_url(struct span text, bool after_blank)
{
	const struct stray *s = find_stray(text, span_begins_with, STRAY_QUOTE);

	if (s != NULL)
		text = span_skip(text, strlen(s->bytes));
	size_t len = span_count(text, SPAN_LETTERS "+-");
	return (len > 0 && span_begins_with(span_skip(text, len), "://")) ||
	    span_begins_with(text, "local:") || (after_blank && span_begins_with(text, "/"));
}

struct span
clean_next_url(struct span *list)
{
	struct span url = clean_word(*list), rest = url, next;

	while (rest.len > 0) {
		next = skip_strays(rest, STRAY_BLANK);
		if (span_begins_with(next, ","))
			next = skip_strays(span_skip(next, 1), STRAY_BLANK);
		if (next.at == rest.at)
			rest = span_skip(rest, 1);
		else if (!begins_url(next, next.at[-1] != ','))
			rest = next;
		else {
			*list = next;
			url.len -= rest.len;
			return clean_word(url);
		}
	}

	*list = rest;
	return url;
}

bool
clean_describe_leftover(struct span text, char out[CLEAN_PHRASE_MAX])
{
	const struct stray *s = find_stray(text, span_begins_with, STRAY_QUOTE);
	const char *where = "begins with";

	if (s == NULL) {
		where = "ends with";
		s = find_stray(text, span_ends_with, STRAY_QUOTE);
	}
	for (; s == NULL && text.len > 0; text = span_skip(text, 1)) {
		where = "contains";
		if (*text.at != '\n')
			s = find_stray(text, span_begins_with, STRAY_LINE);
	}

	if (s == NULL)
		return false;
	snprintf(out, CLEAN_PHRASE_MAX, "%s %s", where, s->name);
	return true;
}

uint32_t
clean_find_non_ascii(struct span text)
{
	size_t len;

	for (; text.len > 0; text = span_skip(text, 1))
		if ((len = text_char_len(text.at, text.len)) > 1)
			return text_code_point(text.at, len);
	return 0;
}
