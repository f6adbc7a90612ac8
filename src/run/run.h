/* SPDX-License-Identifier: MIT */
/*
 * run: what "rlock -k KEY -- COMMAND" does.
 */
#ifndef RLOCK_RUN_H
#define RLOCK_RUN_H

#include "options/config.h"
#include "output/exit_status.h"

/* Run the command under the lock, by forking a process that does this work.  If bit n of `closed`
 * is set, descriptor n was closed when rlock started, and will be closed for the command, too.
 * Sets *outcome to how the run has ended, and reports that to the user. */
void run_command(const struct config *cfg, unsigned int closed,
    struct outcome *outcome);

#endif
