/* SPDX-License-Identifier: MIT */
#include "commands/patterns.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

struct pattern {
	const char *text;
	bool is_marked;
};

static int
compare_texts(const void *a, const void *b)
{
	const struct pattern *one = a, *other = b;

	return strcmp(one->text, other->text);
}

int
patterns_init(struct patterns *p, const char *const *texts, size_t count)
{
	*p = (struct patterns) { .sorted = calloc(count + 1, sizeof(*p->sorted)),
		.wildcards = calloc(count + 1, sizeof(*p->wildcards)) };
	if (p->sorted == NULL || p->wildcards == NULL)
		return -1;

	for (size_t i = 0; i < count; i++)
		p->sorted[i].text = texts[i];
	qsort(p->sorted, count, sizeof(*p->sorted), compare_texts);

	for (size_t i = 0; i < count; i++)
		if (i == 0 || compare_texts(&p->sorted[p->count - 1], &p->sorted[i]) != 0)
			p->sorted[p->count++] = p->sorted[i];

	for (size_t i = 0; i < p->count; i++)
		if (strpbrk(p->sorted[i].text, "*?[\\") != NULL)
			p->wildcards[p->wildcard_count++] = i;
	return 0;
}

void
patterns_destroy(struct patterns *p)
{
	free(p->sorted);
	free(p->wildcards);
	*p = (struct patterns) { .sorted = NULL };
}

bool
patterns_are_names(const struct patterns *p)
{
	return p->count > 0 && p->wildcard_count == 0;
}

static struct pattern *
find_by_text(const struct patterns *p, const char *text)
{
	const struct pattern wanted = { .text = text };

	return bsearch(&wanted, p->sorted, p->count, sizeof(*p->sorted), compare_texts);
}

bool
patterns_select(const struct patterns *p, const char *key)
{
	if (p->count == 0 || find_by_text(p, key) != NULL)
		return true;

	for (size_t i = 0; i < p->wildcard_count; i++)
		if (fnmatch(p->sorted[p->wildcards[i]].text, key, 0) == 0)
			return true;
	return false;
}

void
patterns_mark(struct patterns *p, const char *key)
{
	struct pattern *pattern = find_by_text(p, key);

	if (pattern != NULL)
		pattern->is_marked = true;

	for (size_t i = 0; i < p->wildcard_count; i++) {
		pattern = &p->sorted[p->wildcards[i]];
		if (!pattern->is_marked && fnmatch(pattern->text, key, 0) == 0)
			pattern->is_marked = true;
	}
}

bool
patterns_is_marked(const struct patterns *p, const char *text)
{
	const struct pattern *pattern = find_by_text(p, text);

	return pattern != NULL && pattern->is_marked;
}

void
patterns_put_literal(struct buf *out, const char *text)
{
	for (; *text != '\0'; text++) {
		if (strchr("*?[]\\^", *text) != NULL)
			buf_puts(out, "\\");
		buf_put(out, text, 1);
	}
}
