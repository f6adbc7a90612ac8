/* SPDX-License-Identifier: MIT */
/*
 * line: a command line for rlock, and the configuration that comes of it.
 */
#ifndef SIM_LINE_H
#define SIM_LINE_H

#include "options/config.h"

#define LINE_WORDS_MAX 20

/* It has to be zeroed at first.  `config` points into `words`. */
struct line {
	struct config	 config;
	char		 words[LINE_WORDS_MAX][400];
	char		*argv[LINE_WORDS_MAX + 1];
	int		 argc;
	const char	*outer_tokens;	/* RLOCK_TOKENS, or NULL */
};

/* Begin anew, with the name of the program. */
void line_begin(struct line *);
void line_add(struct line *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Add a -u for each server. */
void line_add_servers(struct line *);

/* Replace `config`.  A usage error ends the simulator. */
void line_read(struct line *);

/* Write to the trace that this process starts with the line. */
void line_trace(const struct line *, int process);

#endif
