/* SPDX-License-Identifier: MIT */
/*
 * shell_check: recognizes command lines that a shell treats differently than their author expects,
 * so that a job would run without the lock, or a schedule arrives in pieces.
 */
#ifndef RLOCK_SHELL_CHECK_H
#define RLOCK_SHELL_CHECK_H

#include "util/fault.h"

/* The builtins that set something up for the commands after them. */
#define SHELL_BUILTINS \
	". alias cd declare export popd pushd readonly set shopt source trap typeset ulimit umask unalias unset"

/* Refuses one of SHELL_BUILTINS.  Returns 0, or -1 and a fault. */
int shell_check_refuse_builtin(const char *name, struct fault *fault);

/* Refuses a string for the shell whose last command runs in the background.  Returns 0, or -1 and
 * a fault. */
int shell_check_refuse_background(const char *string, struct fault *fault);

/* Would `shell` take a "&>" in this string for "&" and ">", and so start a background job? */
bool shell_check_has_bash_redirection(const char *shell, const char *string);

/* `words` are the arguments after the value of --every, ending in NULL.  Do they look like the
 * other four fields of a crontab expression?  The shell may have expanded each '*' to file
 * names. */
bool shell_check_is_unquoted_schedule(char *const *words);

/* Sets a FAULT_USAGE that tells the user to quote the schedule.  Returns -1. */
int shell_check_refuse_unquoted_schedule(struct fault *fault);

#endif
