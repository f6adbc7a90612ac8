/* SPDX-License-Identifier: MIT */
/*
 * check_options: refuses options that are missing, that exclude each other, or that lack another
 * option.  It changes nothing.  Each function returns 0, or -1 and a fault.
 */
#ifndef RLOCK_CHECK_OPTIONS_H
#define RLOCK_CHECK_OPTIONS_H

#include "options/config.h"

/* Checks that the command line has only one verb, that the verb has its operand, and that each option
 * can be used with it.  given[n] says whether the line has the option in row n of option_table. */
int check_options_for_verb(const struct config *cfg, const bool *given, struct fault *fault);

/* Checks the rules that the other two functions here do not.  Call complete_config first. */
int check_options(const struct config *cfg, struct fault *fault);

/* If no URL is set, refuses to use the default server on this host with --every, or if a
 * configuration file was read.  Both suggest that there are several hosts, which would not exclude
 * each other if each used its own server.  Call complete_config first. */
int check_options_require_url(const struct config *cfg, struct fault *fault);

#endif
