/* SPDX-License-Identifier: MIT */
#include "options/shell_command.h"

#include <string.h>

int
shell_command_build(struct config *cfg, struct fault *fault)
{
	static char shell[] = "/bin/sh", option[] = "-c";

	cfg->owned_command[0] = shell;
	cfg->owned_command[1] = option;
	cfg->owned_command[2] = strdup(cfg->shell_command);
	cfg->owned_command[3] = NULL;
	if (cfg->owned_command[2] == NULL)
		return fault_set_no_memory(fault);
	cfg->command = cfg->owned_command;
	return 0;
}

/* With rlock -k a "echo hi | cat", rlock looks for a program with the name "echo hi | cat".  The
 * user probably wanted a shell command, so the message recommends -c. */
void
shell_command_add_hint(const char *command, struct fault *fault)
{
	if (strpbrk(command, " \t\n|&;<>()$`\"'*?=") != NULL ||
	    strcmp(command, "cd") == 0 || strcmp(command, "export") == 0 ||
	    strcmp(command, "source") == 0)
		fault_set(fault, FAULT_NOENT, 0,
		    "%s (use -c to run a shell command)", fault->text);
}
