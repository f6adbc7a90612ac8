/* SPDX-License-Identifier: MIT */
#include "doctor/findings.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/array.h"

void
findings_add(struct findings *f, enum finding_level level, const char *check, const char *fmt, ...)
{
	struct finding *one = ARRAY_APPEND(f->list, f->count);
	va_list ap;

	if (one == NULL) {
		f->error = -1;
		return;
	}

	one->level = level;
	snprintf(one->check, sizeof(one->check), "%s", check);
	va_start(ap, fmt);
	vsnprintf(one->text, sizeof(one->text), fmt, ap);
	va_end(ap);
	f->failed += level == FINDING_FAIL;
}

bool
findings_has(const struct findings *f, const struct finding *one)
{
	for (size_t i = 0; i < f->count; i++)
		if (f->list[i].level == one->level && strcmp(f->list[i].check, one->check) == 0 &&
		    strcmp(f->list[i].text, one->text) == 0)
			return true;
	return false;
}

bool
findings_passes(const struct findings *f, const char *check)
{
	for (size_t i = 0; i < f->count; i++)
		if (f->list[i].level >= FINDING_WARN && strcmp(f->list[i].check, check) == 0)
			return false;
	return true;
}

void
findings_free(struct findings *f)
{
	free(f->list);
	*f = (struct findings) { .list = NULL };
}

const char *
finding_level_name(enum finding_level level)
{
	static const char *const words[] = { [FINDING_OK] = "ok",
		[FINDING_SKIP] = "skip",
		[FINDING_WARN] = "warn",
		[FINDING_FAIL] = "fail" };

	return words[level];
}
