/* SPDX-License-Identifier: MIT */
/*
 * command_line: reads the options and the command from the arguments of rlock.  To add an option,
 * see option_table.h.
 */
#ifndef RLOCK_COMMAND_LINE_H
#define RLOCK_COMMAND_LINE_H

#include "options/config.h"

/*
 * Reads argv into *cfg, which config_init must have initialized.  An option that is not given is
 * set from its environment variable, or else from the configuration file.  Then checks the
 * options, and fills in defaults.
 *
 * The strings in *cfg point into argv and the environment.  But a password in argv is copied and
 * then overwritten, to hide it from ps(1).  Returns 0, or -1 and a fault.
 */
int command_line_read(struct config *cfg, int argc, char **argv,
    struct fault *fault);

/* Checks a command line for another host, and so ignores this host's variables, configuration file
 * and time zone.  The line needs no URL, since that host may have one.  words[0] is the program.
 * Reads the options into *cfg, which is from config_init, but not the command.  Returns 0, or -1 and
 * a fault. */
int command_line_check(struct config *cfg, int count, const char *const *words,
    struct fault *fault);

/* Reads the words, the variables and the configuration file, but neither checks nor completes *cfg,
 * and reads no password file.  Without a URL, there is no server.  Returns 0, or -1 and a fault. */
int command_line_read_settings(struct config *cfg, int count, const char *const *words,
    struct fault *fault);

#endif
