/* SPDX-License-Identifier: MIT */
/*
 * run: what "rlock -k KEY -- COMMAND" does.
 */
#ifndef RLOCK_RUN_H
#define RLOCK_RUN_H

#include "process/command.h"
#include "process/front.h"
#include "options/config.h"
#include "output/exit_status.h"

/* Fork into the front and the worker, and run the command under the lock.  If bit n of `closed`
 * is set, descriptor n was closed when rlock started, and will be closed for the command, too.
 * Sets *outcome to how the run has ended, and reports that to the user. */
void run_command(const struct config *cfg, unsigned int closed,
    struct outcome *outcome);

/* What the worker process does: acquire the lock, run the command, release the lock.  `start`
 * has the settings that the command inherits from whoever started rlock, such as the blocked
 * signals.  Sets *outcome to how the run has ended. */
void run_worker(const struct config *cfg, struct front *front,
    const struct command_start *start, struct outcome *outcome);

#endif
