/* SPDX-License-Identifier: MIT */
#include "options/shell_text.h"

#include <string.h>

/* If a quoted text or a substitution begins at `at`, returns the character that ends it, or else 0.
 * `outer` is that character for the enclosing one. */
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

/* Returns the length of the character, escape, quoted text or substitution at `at`.  If that is
 * nested too deeply or contains a here-document, returns the length of the rest. */
static size_t
length_of_word_part(const char *at)
{
	char closers[32] = { 0 }, closer;
	size_t len = 0, depth = 0;

	do {
		if (closers[depth] == ')' && strncmp(at + len, "<<", 2) == 0)
			return strlen(at);

		closer = closer_of(at + len, closers[depth]);
		if (at[len] == closers[depth])
			depth--;
		else if (at[len] == '\\' && at[len + 1] != '\0' && closers[depth] != '\'')
			len++;
		else if (closer != 0) {
			depth++;
			if (depth == sizeof(closers))
				return strlen(at);
			closers[depth] = closer;
			if (at[len] == '$')
				len++;
		}
		len++;
	} while (depth > 0 && at[len] != '\0');

	return len;
}

static size_t
length_of_part(const struct shell_text *t)
{
	if (strncmp(t->at, "&&", 2) == 0 || strncmp(t->at, "||", 2) == 0)
		return 2;
	if (shell_text_is_comment(t))
		return strcspn(t->at, "\n");
	return length_of_word_part(t->at);
}

void
shell_text_advance(struct shell_text *t)
{
	size_t len = length_of_part(t);

	t->begins_word = strchr(" \t\n;&|(", *t->at) != NULL;
	t->at += len;
}

bool
shell_text_is_comment(const struct shell_text *t)
{
	return t->at[0] == '#' && t->begins_word;
}

/* The search ends where a here-document begins, since that may be a script for bash. */
bool
shell_text_has(const char *string, const char *wanted)
{
	struct shell_text t = SHELL_TEXT(string);
	bool has_here_document = false;

	while (*t.at != '\0' && !(*t.at == '\n' && has_here_document)) {
		if (strncmp(t.at, wanted, strlen(wanted)) == 0)
			return true;
		if (strncmp(t.at, "<<", 2) == 0)
			has_here_document = true;
		shell_text_advance(&t);
	}
	return false;
}
