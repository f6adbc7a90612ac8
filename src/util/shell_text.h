/* SPDX-License-Identifier: MIT */
/*
 * shell_text: walks through a command for the shell, to find its operators.  It does not parse the
 * command, and only skips what is escaped, quoted, substituted, a comment or a here-document.
 */
#ifndef RLOCK_SHELL_TEXT_H
#define RLOCK_SHELL_TEXT_H

struct shell_text {
	const char	*at;		/* the current part, or the final NUL */
	const char	*line;		/* where the line of `at` begins */
	bool		 begins_word;
};

#define SHELL_TEXT(string) ((struct shell_text) { (string), (string), true })

/* Moves to the next part.  A part is "&&", "||", "<<", "<<<", an escape, a quoted text, a
 * substitution, a comment, a newline with the here-documents after it, or any other single byte.
 * Do not call this at the end of the string. */
void shell_text_advance(struct shell_text *t);

bool shell_text_is_comment(const struct shell_text *t);

/* Whether the part is whitespace, a line continuation or a comment. */
bool shell_text_is_spacing(const struct shell_text *t);

/* Whether `wanted` occurs in the string at the start of a part, as shell_text_advance divides it.
 * For example, "&&>" has no "&>", because "&&" is one part. */
bool shell_text_has(const char *string, const char *wanted);

#endif
