/* SPDX-License-Identifier: MIT */
/*
 * shell_command: the option -c STRING, which lets the shell run STRING as the command.
 */
#ifndef RLOCK_SHELL_COMMAND_H
#define RLOCK_SHELL_COMMAND_H

#include "options/config.h"

/* Sets cfg->command to "/bin/sh -c STRING".  Returns 0, or -1 and a fault if there is no memory. */
int shell_command_build(struct config *cfg, struct fault *fault);

/* *fault says that there is no program with the name `command`.  If that name looks like a line for
 * the shell, this function adds the advice to use -c. */
void shell_command_add_hint(const char *command, struct fault *fault);

#endif
