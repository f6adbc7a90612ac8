/* SPDX-License-Identifier: MIT */
/*
 * options: turns a command line into a struct config, in these steps:
 *
 *   1. read the command line (command_line), the variables (environment), and the configuration
 *      file (config_file).  The first that has an option wins.  option_value parses each value;
 *   2. complete what follows from the options (complete);
 *   3. check them (check_options, with conflicts and abilities);
 *   4. read the password files (servers).  These may be pipes, so a wrong command line must not
 *      wait for them.
 *
 * The caller then advises: it prints the fault, or calls notices_print.  The advice in a fault comes
 * from mistakes and suggestion.
 *
 * *cfg has to come from config_init.  Each function returns 0, or -1 and a fault.
 */
#ifndef RLOCK_OPTIONS_H
#define RLOCK_OPTIONS_H

#include "options/config.h"

/* Does all four steps above.  For VERB_UNLOCK and the verbs after it in enum config_verb, it only
 * reads the command line.  The strings in *cfg point into argv and the environment, except that a
 * password in argv is copied and then overwritten, to hide it from ps(1). */
int options_read(struct config *cfg, int argc, char **argv, struct fault *fault);

/* Checks a command line for another host, and so ignores this host's variables, configuration file
 * and time zone.  The line needs no URL, since that host may have one.  words[0] is the program.
 * Reads the options into *cfg, but not the command. */
int options_check_for_other_host(struct config *cfg, int count, const char *const *words,
    struct fault *fault);

/* Reads the command line, the environment and the configuration file (step 1), and checks only that
 * the options fit the verb.  words[0] is the program.  *cfg gets no command, and no server unless a
 * URL is set. */
int options_only_read(struct config *cfg, int count, const char *const *words, struct fault *fault);

/* Completes and checks the options, and reads the password files (steps 2 to 4), but does not
 * require a URL.  On success, *cfg is ready for use.  A pointer in it may be NULL if its option was
 * not given. */
int options_finish(struct config *cfg, struct fault *fault);

#endif
