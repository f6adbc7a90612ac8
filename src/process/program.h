/* SPDX-License-Identifier: MIT */
/*
 * program: finds the file of the command, and what is wrong with it.  The kernel reports a missing
 * interpreter as if the script itself were missing.
 */
#ifndef RLOCK_PROGRAM_H
#define RLOCK_PROGRAM_H

#include "util/fault.h"

/* Searches PATH as execvp(3) does.  Returns the path, or a copy of the name if there is no such
 * program, or NULL if there is no memory.  The caller frees it. */
char *program_find(const char *name);

/* Like program_find, but searches the directories of `path` instead of PATH. */
char *program_find_in(const char *path, const char *name);

bool program_exists(const char *name);

/* Whether the program is a script whose "#!" line ends as on Windows. */
bool program_has_crlf(const char *name);

/* Call this if exec has failed with ENOENT.  If the program does exist, sets a FAULT_NOENT that
 * says what is missing, and returns true. */
bool program_explain_missing(const char *name, struct fault *fault);

#endif
