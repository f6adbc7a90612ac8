/* SPDX-License-Identifier: MIT */
/*
 * help: the texts of --help, and of "--help all", which has a line for each row of option_table.
 */
#ifndef RLOCK_HELP_H
#define RLOCK_HELP_H

#include "util/buf.h"

/*
 * Append the text of `--help` (short: it fits a screen of 24 lines) or of `--help all` to
 * out.  Lines have at most 80 columns.
 */
void help_put_short(struct buf *out);
void help_put_all(struct buf *out);

#endif
