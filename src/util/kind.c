/* SPDX-License-Identifier: MIT */
#include "util/kind.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "util/parse.h"

bool
kind_equals(struct lock_kind a, struct lock_kind b)
{
	return a.mode == b.mode && a.slots == b.slots;
}

const char *
kind_format(struct lock_kind kind, char out[KIND_TEXT_MAX])
{
	static const char letters[] = {
		[MODE_EXCLUSIVE] = 'x', [MODE_SHARED] = 's', [MODE_SLOTS] = 'j'
	};

	snprintf(out, KIND_TEXT_MAX, "%c%d", letters[kind.mode], kind.slots);
	return out;
}

struct lock_kind
kind_parse(const char *text)
{
	struct lock_kind kind = { .mode = MODE_EXCLUSIVE };

	if (text[0] == 's')
		kind.mode = MODE_SHARED;
	else if (text[0] == 'j') {
		kind.mode = MODE_SLOTS;
		kind.slots = (int)parse_digits(text + 1, strlen(text + 1), 1, INT_MAX);
	}
	return kind;
}
