/* SPDX-License-Identifier: MIT */
#include "output/metrics_text.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/array.h"
#include "util/span.h"

#define HEAD "# Written by rlock --metrics; version 1.\n"
#define THOUSANDTHS_MAX (INT64_MAX / 4)

void
metrics_text_init(struct metrics_text *s, const struct metric_def *defs, size_t count)
{
	*s = (struct metrics_text) { .defs = defs, .def_count = count };
}

void
metrics_text_free(struct metrics_text *s)
{
	for (size_t i = 0; i < s->count; i++)
		free(s->samples[i].labels);
	free(s->samples);
	s->samples = NULL;
	s->count = 0;
}

/* Appends a sample with the value 0 for the metric s->defs[def].  A sample is one line of the
 * file: NAME{LABELS} VALUE.  Returns NULL if there is no memory. */
static struct sample *
append_sample(struct metrics_text *s, size_t def, const char *labels, size_t len)
{
	struct sample *sample = ARRAY_APPEND(s->samples, s->count);

	if (sample == NULL)
		return NULL;

	*sample = (struct sample) { .def = def, .labels = strndup(labels, len) };
	if (sample->labels == NULL) {
		s->count--;
		return NULL;
	}
	return sample;
}

int64_t *
metrics_text_find_or_add(struct metrics_text *s, size_t def, const char *labels)
{
	struct sample *sample = NULL;

	if (labels != NULL) {
		for (size_t i = 0; i < s->count; i++)
			if (s->samples[i].def == def && strcmp(s->samples[i].labels, labels) == 0)
				return &s->samples[i].value;
		sample = append_sample(s, def, labels, strlen(labels));
	}

	s->failed = s->failed || sample == NULL;
	return sample == NULL ? &s->unused_value : &sample->value;
}

void
metrics_text_remove(struct metrics_text *s, size_t def, const char *labels)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->count; i++)
		if (s->samples[i].def == def && strcmp(s->samples[i].labels, labels) == 0)
			free(s->samples[i].labels);
		else
			s->samples[kept++] = s->samples[i];
	s->count = kept;
}

/* Parses DIGITS[.DIGITS] into thousandths, with at most three digits after the
 * point.  Returns 0 or -1. */
static int
read_value_as_thousandths(const char *text, size_t len, int64_t *value)
{
	int64_t n = 0;
	int decimals = -1;

	for (size_t i = 0; i < len; i++) {
		if (text[i] == '.' && decimals == -1 && i > 0) {
			decimals = 0;
			continue;
		}
		if (text[i] < '0' || text[i] > '9' || decimals == 3 || n > THOUSANDTHS_MAX / 10000)
			return -1;
		n = 10 * n + (text[i] - '0');
		if (decimals >= 0)
			decimals++;
	}
	if (len == 0 || decimals == 0)
		return -1;

	for (decimals = MAX(decimals, 0); decimals < 3; decimals++)
		n *= 10;
	*value = n;
	return 0;
}

/* Returns the first '}' outside of quotes, which ends the labels, or NULL if there is none. */
static const char *
find_end_of_labels(const char *p, const char *end)
{
	bool quoted = false;

	for (; p < end; p++) {
		if (*p == '\\' && quoted && p + 1 < end)
			p++;
		else if (*p == '"')
			quoted = !quoted;
		else if (*p == '}' && !quoted)
			return p;
	}
	return NULL;
}

/* Parses the line NAME{LABELS} VALUE, and appends it to s->samples.  Returns 0, or -1 if the line
 * is invalid, if it names an unknown metric, or if there is no memory.  Sets *why only in the last
 * case. */
static int
read_sample(struct metrics_text *s, const char *line, const char *end, const char **why)
{
	const char *open = memchr(line, '{', (size_t)(end - line));
	const char *close = open == NULL ? NULL : find_end_of_labels(open, end);

	if (close == NULL || end - close < 3 || close[1] != ' ')
		return -1;

	const struct span name = { line, (size_t)(open - line) };
	size_t def = 0;

	while (def < s->def_count && !span_equals(name, s->defs[def].name))
		def++;
	if (def == s->def_count)
		return -1;

	struct sample *sample = append_sample(s, def, open + 1, (size_t)(close - open - 1));
	if (sample == NULL) {
		*why = strerror(ENOMEM);
		return -1;
	}
	return read_value_as_thousandths(close + 2, (size_t)(end - close - 2), &sample->value);
}

int
metrics_text_parse(struct metrics_text *s, const char *text, size_t len, const char **why)
{
	const char *end = text + len, *stop;

	*why = "it was not written by rlock";
	if (len == 0)
		return 0;
	if (!span_begins_with((struct span) { text, len }, HEAD))
		return -1;

	*why = "it is damaged";
	if (memchr(text, '\0', len) != NULL)
		return -1;
	for (const char *line = text + strlen(HEAD); line < end; line = stop + 1) {
		stop = memchr(line, '\n', (size_t)(end - line));
		if (stop == NULL)
			return -1;
		if (*line != '#' && read_sample(s, line, stop, why) == -1)
			return -1;
	}
	return 0;
}

void
metrics_text_format(const struct metrics_text *s, struct buf *out)
{
	buf_puts(out, HEAD);
	for (size_t def = 0; def < s->def_count; def++) {
		if (s->defs[def].head != NULL)
			buf_puts(out, s->defs[def].head);
		for (size_t i = 0; i < s->count; i++) {
			const struct sample *sample = &s->samples[i];
			if (sample->def != def)
				continue;

			buf_printf(out, "%s{%s} %" PRId64, s->defs[def].name, sample->labels,
			    sample->value / 1000);
			if (sample->value % 1000 != 0)
				buf_printf(out, ".%03d", (int)(sample->value % 1000));
			buf_puts(out, "\n");
		}
	}

	out->failed = out->failed || s->failed;
}
