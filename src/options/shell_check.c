/* SPDX-License-Identifier: MIT */
#include "options/shell_check.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/parse.h"
#include "util/shell_text.h"
#include "util/span.h"
#include "schedule/schedule.h"

/* Only the name counts, and not whether PATH has such a program.  Fedora has programs named cd,
 * umask and so on, with which "rlock cd DIR && job" would seem to succeed. */
int
shell_check_refuse_builtin(const char *name, struct fault *fault)
{
	if (!parse_is_one_of(name, strlen(name), SHELL_BUILTINS))
		return 0;
	fault_refuse(fault,
	    "put it before rlock, or put the whole line into -c; for a program with that name, give its path",
	    "'%s' is a shell builtin, so it would have no effect, and the rest of the line would run without the lock",
	    name);
	return fault_redact(fault, "the command is a shell builtin");
}

/* In "(job &)" and "{ job & }", too, nothing waits for the job. */
static bool
ends_in_background(const char *string)
{
	const char *last = "";

	for (struct shell_text t = SHELL_TEXT(string); *t.at != '\0'; shell_text_advance(&t))
		if (!shell_text_is_spacing(&t) && strchr(");}", *t.at) == NULL)
			last = t.at;
	return last[0] == '&' && last[1] != '&';
}

int
shell_check_refuse_background(const char *string, struct fault *fault)
{
	if (!ends_in_background(string))
		return 0;
	return fault_refuse(fault, "remove it, or start a daemon with setsid -f",
	    "the command ends in '&', so it would run without the lock, and always count as a success");
}

/* In a command substitution, "&>" does no harm, since the shell waits for the job's output. */
bool
shell_check_has_bash_redirection(const char *shell, const char *string)
{
	char path[PATH_MAX];

	return shell_text_has(string, "&>") && realpath(shell, path) != NULL &&
	    span_ends_with(span_from_text(path), "/dash");
}

bool
shell_check_is_unquoted_schedule(char *const *words)
{
	bool recurs = false;
	int count;

	for (count = 0; words[count] != NULL; count++)
		recurs = recurs || (count > 0 && strcmp(words[0], words[count]) == 0);

	if (count < SCHEDULE_FIELDS - 1 || words[0][0] == '-' || words[0][0] == '\0')
		return false;
	return words[0][strspn(words[0], "*?,-/" SPAN_DIGITS)] == '\0' ||
	    (recurs && strchr(words[0], '/') == NULL && access(words[0], F_OK) == 0);
}

int
shell_check_refuse_unquoted_schedule(struct fault *fault)
{
	return fault_refuse(fault, "put it in quotes, as in --every '0 2 * * *'",
	    "option --every: the schedule has no quotes, so the shell has split it into several arguments");
}
