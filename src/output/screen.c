/* SPDX-License-Identifier: MIT */
#include "output/screen.h"

#include <stdlib.h>
#include <unistd.h>

#include "util/span.h"
#include "util/system.h"
#include "util/text.h"

#define RED "\033[31m"
#define YELLOW "\033[33m"
#define PLAIN "\033[0m"

struct screen
screen_of_stdout(void)
{
	const char *no_color = getenv("NO_COLOR");

	return (struct screen) { .columns = system_stdout_columns(),
		.has_color = isatty(STDOUT_FILENO) && log_can_show_progress() &&
		    (no_color == NULL || no_color[0] == '\0') };
}

bool
screen_takes_hints(const struct log *log)
{
	return isatty(STDOUT_FILENO) && isatty(STDERR_FILENO) && !log->json;
}

bool
screen_can_redraw(const struct log *log)
{
	return log->owns_line && tcgetpgrp(STDERR_FILENO) == getpgrp();
}

void
screen_put_colored(struct buf *out, struct screen screen, const char *text, size_t len)
{
	struct span rest;
	const struct span word = span_until((struct span) { text, len }, " ,", &rest);

	if (screen.has_color && span_is_one_of(word, "warn fail failed overdue")) {
		buf_printf(out, "%s%.*s" PLAIN, text[0] == 'w' ? YELLOW : RED, (int)word.len, text);
		buf_put(out, rest.at, rest.len);
	} else
		buf_put(out, text, len);
}

void
screen_escape_commands(struct buf *lines)
{
	char *safe = malloc(2 * lines->len + 1);

	if (safe == NULL) {
		lines->failed = true;
		return;
	}

	size_t len = text_escape_commands(safe, lines->data, lines->len);
	buf_remove_prefix(lines, lines->len);
	buf_put(lines, safe, len);
	free(safe);
}
