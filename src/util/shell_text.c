/* SPDX-License-Identifier: MIT */
#include "util/shell_text.h"

#include <string.h>

/* If a quoted text or a substitution begins at `at`, returns the character that ends it, or else 0.
 * `outer` is the character that ends the enclosing quoted text or substitution, or 0. */
static char
closer_of(const char *at, char outer)
{
	if (outer == '\'')
		return 0;
	if (at[0] == '"' || at[0] == '`' || (at[0] == '\'' && outer != '"'))
		return at[0];
	if (strncmp(at, "$(", 2) == 0 || (at[0] == '(' && outer == ')'))
		return ')';
	return strncmp(at, "${", 2) == 0 ? '}' : 0;
}

/* In a command substitution, a here-document or a pattern of `case` can have a ')' that does not
 * end it. */
static bool
hides_end_of_substitution(const char *at)
{
	return strncmp(at, "<<", 2) == 0 ||
	    (strchr(" \t\n;&|(", at[-1]) != NULL && strncmp(at, "case ", 5) == 0);
}

/* Returns the length of the character, escape, quoted text or substitution at `at`.  If that is
 * nested too deeply, or its end is hidden, returns the length of the rest. */
static size_t
length_of_word_part(const char *at)
{
	char closers[32] = { 0 };
	bool has_commands[sizeof(closers)] = { false }; /* not in "$((", where "<<" is a shift */
	size_t len = 0, depth = 0;

	do {
		if (has_commands[depth] && hides_end_of_substitution(at + len))
			return strlen(at);

		char closer = closer_of(at + len, closers[depth]);
		if (at[len] == closers[depth])
			depth--;
		else if (at[len] == '\\' && at[len + 1] != '\0' && closers[depth] != '\'')
			len++;
		else if (closer != 0) {
			depth++;
			if (depth == sizeof(closers))
				return strlen(at);
			closers[depth] = closer;
			if (at[len] == '$') {
				len++;
				has_commands[depth] = closer == ')' && at[len + 1] != '(';
			} else
				has_commands[depth] = closer == ')' && has_commands[depth - 1];
		}
		len++;
	} while (depth > 0 && at[len] != '\0');

	return len;
}

/* Returns the length of the current part.  A newline counts as one byte, even if here-documents
 * follow it. */
static size_t
length_of_part(const struct shell_text *t)
{
	if (strncmp(t->at, "&&", 2) == 0 || strncmp(t->at, "||", 2) == 0)
		return 2;
	if (t->at[0] == '<')
		return strspn(t->at, "<");
	if (shell_text_is_comment(t))
		return strcspn(t->at, "\n");
	return length_of_word_part(t->at);
}

static void
move(struct shell_text *t, size_t len)
{
	t->begins_word = strchr(" \t\n;&|(", *t->at) != NULL;
	t->at += len;
}

/* Is this "<<"?  "<<<" does not count, because a string follows it, not a here-document. */
static bool
announces_here_document(const char *at)
{
	return strspn(at, "<") == 2;
}

/* Whether the line consists of the word, without the word's quotes and backslashes. */
static bool
is_delimiter(const char *line, const char *word)
{
	const char *end = word;

	while (strchr(" \t\n;&|<>()", *end) == NULL)
		end += length_of_word_part(end);

	for (; word < end; word++)
		if (strchr("\"'\\", *word) == NULL && *word != *line++)
			return false;
	return *line == '\n' || *line == '\0';
}

/* Returns what follows the here-document that begins at `line`.  `redirection` is its "<<WORD". */
static const char *
skip_here_document(const char *line, const char *redirection)
{
	const char *word = redirection + strlen("<<");
	bool ignores_tabs = *word == '-', is_last = false;

	word += ignores_tabs;
	word += strspn(word, " \t");

	while (*line != '\0' && !is_last) {
		is_last = is_delimiter(ignores_tabs ? line + strspn(line, "\t") : line, word);
		line += strcspn(line, "\n");
		line += *line == '\n';
	}
	return line;
}

/* Returns the length of a newline and of all here-documents that its line has announced. */
static size_t
length_of_line_end(const struct shell_text *t)
{
	const char *end = t->at + 1;

	for (struct shell_text part = SHELL_TEXT(t->line); part.at < t->at;
	    move(&part, length_of_part(&part)))
		if (announces_here_document(part.at))
			end = skip_here_document(end, part.at);
	return (size_t)(end - t->at);
}

void
shell_text_advance(struct shell_text *t)
{
	if (*t->at == '\n') {
		move(t, length_of_line_end(t));
		t->line = t->at;
	} else
		move(t, length_of_part(t));
}

bool
shell_text_is_comment(const struct shell_text *t)
{
	return t->at[0] == '#' && t->begins_word;
}

bool
shell_text_is_spacing(const struct shell_text *t)
{
	return strchr(" \t\n", *t->at) != NULL || strncmp(t->at, "\\\n", 2) == 0 ||
	    shell_text_is_comment(t);
}

bool
shell_text_has(const char *string, const char *wanted)
{
	for (struct shell_text t = SHELL_TEXT(string); *t.at != '\0'; shell_text_advance(&t))
		if (strncmp(t.at, wanted, strlen(wanted)) == 0)
			return true;
	return false;
}
