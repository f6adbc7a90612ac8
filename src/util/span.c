/* SPDX-License-Identifier: MIT */
#include "util/span.h"

#include <string.h>

#include "util/parse.h"

struct span
span_from_text(const char *text)
{
	return (struct span) { text, strlen(text) };
}

struct span
span_until(struct span span, const char *set, struct span *rest)
{
	size_t i = 0;

	while (i < span.len && strchr(set, span.at[i]) == NULL)
		i++;
	*rest = span_skip(span, i);
	span.len = i;
	return span;
}

struct span
span_skip(struct span span, size_t n)
{
	if (n > span.len)
		n = span.len;
	return (struct span) { span.at + n, span.len - n };
}

const char *
span_find(struct span span, char c)
{
	return memchr(span.at, c, span.len);
}

const char *
span_find_last(struct span span, char c)
{
	return memrchr(span.at, c, span.len);
}

bool
span_equals(struct span span, const char *text)
{
	return span.len == strlen(text) && span_begins_with(span, text);
}

bool
span_begins_with(struct span span, const char *text)
{
	size_t len = strlen(text);

	return len <= span.len && memcmp(span.at, text, len) == 0;
}

bool
span_ends_with(struct span span, const char *text)
{
	size_t len = strlen(text);

	return len <= span.len && memcmp(span.at + span.len - len, text, len) == 0;
}

bool
span_contains(struct span span, const char *text)
{
	return memmem(span.at, span.len, text, strlen(text)) != NULL;
}

size_t
span_count(struct span span, const char *set)
{
	size_t i = 0;

	while (i < span.len && strchr(set, span.at[i]) != NULL)
		i++;
	return i;
}

bool
span_is_one_of(struct span word, const char *words)
{
	return parse_is_one_of(word.at, word.len, words);
}
