/* SPDX-License-Identifier: MIT */
/*
 * option_scan: finds the options in the arguments with getopt_long, and keeps how the user has typed
 * each of them, for messages.  The caller takes the operands from argv[optind].
 */
#ifndef RLOCK_OPTION_SCAN_H
#define RLOCK_OPTION_SCAN_H

#include <limits.h>

#include "options/option_table.h"

#define OPTION_TYPED_MAX 80	/* the size of "option --NAME"; longer names are cut */

enum option_found {
	FOUND_END,		/* an operand, "--", or the end of the arguments */
	FOUND_OPTION,
	FOUND_WRONG_OPTION,	/* it is unknown, or has a value but takes none */
	FOUND_NO_VALUE
};

/* One option, as the user has typed it. */
struct typed {
	const struct option_def *def;	/* NULL if there is no such option */
	bool		 is_long;
	int		 at;		/* the index of `word` in argv */
	const char	*word;		/* the argument in which the option stands */
	const char	*next;		/* the argument after it, or NULL */
	char		*value;		/* the option's own argument, or NULL */
	char		 name[OPTION_TYPED_MAX]; /* "option -k", without a value: it may be secret */
};

/* The name without the word "option", such as "-k". */
#define OPTION_SPELLING(t) ((t)->name + sizeof("option ") - 1)

struct option_scan {
	int		 count;
	char		**words;
	char		 letters[sizeof("+:") + 2 * UCHAR_MAX];	/* the short options for
								   getopt_long: each letter once,
								   with at most one ':' */
};

/* Only one scan can be in progress, since getopt_long keeps its state in global variables. */
void option_scan_begin(struct option_scan *scan, int argc, char **argv);

/* Reads the next option into *t.  After FOUND_END, t->word is the argument that ended the options. */
enum option_found option_scan_next(struct option_scan *scan, struct typed *t);

#endif
