/* SPDX-License-Identifier: MIT */
/*
 * check_options: refuses options that exclude each other or lack another option that they need,
 * and prints the warnings about the options.
 */
#ifndef RLOCK_CHECK_OPTIONS_H
#define RLOCK_CHECK_OPTIONS_H

#include "options/config.h"

/*
 * To be called after all options were read.  Checks whether they can be combined, reads the
 * password file, and sets the fields that are still missing, such as the server
 * redis://127.0.0.1:6379 if none was given.  Returns 0, or -1 and a fault.
 * On success, *cfg is ready for use.  A pointer in it may be NULL if its option was not given.
 */
int check_options_and_complete(struct config *cfg, struct fault *fault);

/* Refuses the default server with --every, and if a configuration file was read.  Both are signs of
 * several hosts, which would not exclude each other.  *cfg has to be complete.  Returns 0, or -1
 * and a fault. */
int check_options_require_url(const struct config *cfg, struct fault *fault);

#endif
