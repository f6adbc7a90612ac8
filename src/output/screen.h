/* SPDX-License-Identifier: MIT */
/*
 * screen: how wide stdout is, and whether it shows color.
 */
#ifndef RLOCK_SCREEN_H
#define RLOCK_SCREEN_H

#include <stdbool.h>
#include <stddef.h>

#include "util/buf.h"

/* All fields are zero for a file or a pipe. */
struct screen {
	size_t	 columns;	/* 0 if there is no limit */
	bool	 has_color;
};

struct screen screen_of_stdout(void);

/* Appends the text, and colors its first word if that is "warn", "fail", "failed" or "overdue".  Do
 * not pass user data: a lock named "failed" would be colored, too. */
void screen_put_colored(struct buf *out, struct screen screen, const char *text, size_t len);

#endif
