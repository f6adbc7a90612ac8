/* SPDX-License-Identifier: MIT */
#include "options/option_scan.h"

#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "util/span.h"

#define LONG_OPTION 256 /* what getopt_long returns for a long option */

/* Lists the letters as getopt wants them.  '+' ends the options at the first
 * operand, which is the command.  ':' makes getopt return ':' instead of '?' if
 * an option lacks its argument. */
static void
list_letters(char *out)
{
	*out++ = '+';
	*out++ = ':';
	for (int row = 0; row < option_rows; row++)
		for (const char *letter = option_table[row].letters; *letter != '\0'; letter++) {
			*out++ = *letter;
			if (option_table[row].arg != NULL)
				*out++ = ':';
		}
	*out = '\0';
}

void
option_scan_begin(struct option_scan *scan, int argc, char **argv)
{
	scan->count = argc;
	scan->words = argv;
	list_letters(scan->letters);

	opterr = 0;
	/* 0, not 1, makes both glibc and musl forget an earlier scan of argv. */
	optind = 0;
}

/* A long option is looked up with option_find_long, and getopt_long gets a table of only that
 * option.  With the whole table, musl's getopt_long would refuse --nonb as ambiguous, although
 * --nonblock and --nonblocking are names of the same option. */
enum option_found
option_scan_next(struct option_scan *scan, struct typed *t)
{
	struct option longs[2] = { { .val = LONG_OPTION }, { .name = NULL } };
	int at = optind == 0 ? 1 : optind;

	*t = (struct typed) { .at = at,
		.word = at < scan->count ? scan->words[at] : "",
		.next = at + 1 < scan->count ? scan->words[at + 1] : NULL };
	t->is_long = span_begins_with(span_from_text(t->word), "--");
	if (t->is_long) {
		size_t len = strcspn(t->word, "=");
		t->def = option_find_long(t->word + 2, len - 2);
		len = strcspn(t->word, "=: ");
		snprintf(t->name, sizeof(t->name), "option %.*s", (int)MIN(len, OPTION_TYPED_MAX),
		    t->word);
	}

	if (t->def != NULL) {
		longs[0].name = OPTION_SPELLING(t) + 2;
		longs[0].has_arg = t->def->arg != NULL;
	}
	int value = getopt_long(scan->count, scan->words, scan->letters, longs, NULL);
	if (value == -1)
		return FOUND_END;

	if (!t->is_long) {
		int letter = value == '?' || value == ':' ? optopt : value;
		t->def = option_find_short(letter);
		snprintf(t->name, sizeof(t->name), "option -%c", letter);
	}
	if (value == '?' || value == ':')
		return value == '?' ? FOUND_WRONG_OPTION : FOUND_NO_VALUE;
	if (t->def->arg != NULL)
		t->value = optarg;
	return FOUND_OPTION;
}
