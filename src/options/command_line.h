/* SPDX-License-Identifier: MIT */
/*
 * command_line: reads the options, the operands and the command from the arguments of rlock.  To add
 * an option, see option_table.h.
 */
#ifndef RLOCK_COMMAND_LINE_H
#define RLOCK_COMMAND_LINE_H

#include "options/config.h"

/* Reads argv into *cfg, and sets given[n] if it has the option in row n of option_table.  Reading
 * ends at --help or --version.  Returns 0, or -1 and a fault. */
int command_line_read(struct config *cfg, int argc, char **argv, bool *given, struct fault *fault);

#endif
