/* SPDX-License-Identifier: MIT */
/*
 * config_file: reads /etc/rlock.conf, or the file in RLOCK_CONFIG.  Its lines are "NAME = VALUE",
 * where NAME is the long name of an option whose row in option_table has `in_file`.
 */
#ifndef RLOCK_CONFIG_FILE_H
#define RLOCK_CONFIG_FILE_H

#include "options/config.h"

/*
 * Sets the options that neither the command line nor the environment has set.
 * given[n] is true if they have set the option in row n of option_table.
 * The file's password and TLS settings are used only with the file's own URL.
 * Returns 0, or -1 and a fault that names the file and the line.
 */
int config_file_read(struct config *cfg, const bool *given, struct fault *fault);

/* Like config_file_read, for `text`, which was read from `path`.  Its lines end in LF. */
int config_file_apply(struct config *cfg, const bool *given, const char *path,
    const char *text, struct fault *fault);

#endif
