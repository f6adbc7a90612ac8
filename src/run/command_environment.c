/* SPDX-License-Identifier: MIT */
/*
 * command_environment: builds the environment of the command: the inherited variables, and those
 * that rlock sets, such as RLOCK_KEY.  The result is a single block of memory: an array of
 * pointers, followed by the new strings.  Inherited strings are not copied.
 */
#include "run/command_environment.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "options/environment.h"

static bool
is_set_by_rlock(const char *entry)
{
	static const char *const names[] = {
		"KEY=", "TOKEN=", "TOKENS=", "FENCE=", "SLOT=", "SHARD="
	};
	size_t i;

	if (strncmp(entry, "RLOCK_", 6) != 0)
		return false;
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strncmp(entry + 6, names[i], strlen(names[i])) == 0)
			return true;
	return false;
}

/* Returns a copy of `inherited` in which RLOCK_KEY and the like have the values in e.  If such a
 * value is empty, the variable is unset, even if it was inherited.  The tokens of this run are
 * appended to the inherited RLOCK_TOKENS.  Returns NULL if there is no memory. */
char **
command_environment_new(char *const *inherited, const struct run_variables *e)
{
	const char *outer = environment_get_outer_tokens();
	const struct {
		const char *name;
		const char *value;
	} new_variables[] = { { "KEY", e->key }, { "TOKEN", e->token },
		{ "SLOT", e->slot }, { "FENCE", e->fence },
		{ "SHARD", e->shard } };
	size_t count = 0, room = 64, i, n = 0;
	const size_t extra = sizeof(new_variables) / sizeof(new_variables[0]);
	char **vector, *text;

	while (inherited[count] != NULL)
		count++;
	for (i = 0; i < extra; i++)
		room += strlen(new_variables[i].value) + 16;
	room += strlen(outer);
	for (i = 0; e->tokens[i] != NULL; i++)
		room += strlen(e->tokens[i]) + 1;
	vector = malloc((count + extra + 2) * sizeof(*vector) + room);
	if (vector == NULL)
		return NULL;
	for (i = 0; i < count; i++)
		if (!is_set_by_rlock(inherited[i]))
			vector[n++] = inherited[i];
	text = (char *)&vector[count + extra + 2];
	for (i = 0; i < extra; i++) {
		if (new_variables[i].value[0] == '\0')
			continue;
		vector[n++] = text;
		text = stpcpy(stpcpy(text, "RLOCK_"), new_variables[i].name);
		text = stpcpy(stpcpy(text, "="), new_variables[i].value) + 1;
	}
	vector[n++] = text;
	text = stpcpy(stpcpy(text, "RLOCK_TOKENS="), outer);
	for (i = 0; e->tokens[i] != NULL; i++) {
		if (i > 0 || outer[0] != '\0')
			text = stpcpy(text, " ");
		text = stpcpy(text, e->tokens[i]);
	}
	vector[n] = NULL;
	return vector;
}
