/* SPDX-License-Identifier: MIT */
/*
 * option_environment: the environment variables that are used if an option is not given, such as
 * RLOCK_URL for -u.  The option table lists them.
 */
#ifndef RLOCK_OPTION_ENVIRONMENT_H
#define RLOCK_OPTION_ENVIRONMENT_H

#include "options/config.h"
#include "options/option_table.h"

/* Set the option `def` in *cfg to `value`, which comes from its environment variable.  Returns
 * 0, or -1 and a fault that names the variable. */
int option_environment_set(struct config *cfg, const struct option_def *def,
    const char *value, struct fault *fault);

#endif
