/* SPDX-License-Identifier: MIT */
/*
 * screen: how wide stdout is, whether it shows color, and whether a person reads it.
 */
#ifndef RLOCK_SCREEN_H
#define RLOCK_SCREEN_H

#include <stddef.h>

#include "util/buf.h"
#include "util/log.h"

/* All fields are zero for a file or a pipe. */
struct screen {
	size_t	 columns;	/* 0 if there is no limit */
	bool	 has_color;
};

struct screen screen_of_stdout(void);

/* Whether a person reads both the output and the messages, so that a hint disturbs no program. */
bool screen_takes_hints(const struct log *log);

/* Whether this process may redraw a line on stderr: log->owns_line is set, and the process is in
 * the terminal's foreground process group. */
bool screen_can_redraw(const struct log *log);

/* Appends the text, and colors its first word if that is "warn", "fail", "failed" or "overdue".  Do
 * not pass user data: a lock named "failed" would be colored, too. */
void screen_put_colored(struct buf *out, struct screen screen, const char *text, size_t len);

/* Escapes what a CI runner would read as a workflow command, such as "::error", in lines that are
 * ready for stdout.  rlock's JSON passes through unchanged. */
void screen_escape_commands(struct buf *lines);

#endif
