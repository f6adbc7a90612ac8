/* SPDX-License-Identifier: MIT */
/*
 * options: read the command line and the environment, and write the text of --help.
 * option_table.h says how to add an option.  Nothing has to change here.
 */
#ifndef RLOCK_OPTIONS_H
#define RLOCK_OPTIONS_H

#include "util/buf.h"
#include "options/config.h"

/*
 * Reads argv into *cfg.  An option that is not given is set from its environment variable:
 * RLOCK_URL, RLOCK_PREFIX, RLOCK_TTL or RLOCK_HISTORY.  REDISCLI_AUTH is read, too.  Then
 * check_options_and_complete checks *cfg.  config_init has to be called before.  The strings in
 * *cfg point into argv and the environment; a password in argv is copied and then overwritten.
 * Returns 0, or -1 and a fault.
 */
int options_read(struct config *cfg, int argc, char **argv,
    struct fault *fault);

/*
 * Write the texts of `--help`, which fits a screen of 24 lines, and `--help
 * all`.  Lines have at most 80 columns.  Return 0, or -1 if there is no memory.
 */
int options_put_short_help(struct buf *out);
int options_put_full_help(struct buf *out);

#endif
