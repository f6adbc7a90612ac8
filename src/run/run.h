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

/* Run the command under the lock.  process/front.h describes the two processes that do this.  If
 * bit n of `closed` is set, descriptor n was closed when rlock started, and will be closed for the
 * command, too.  Returns how rlock has to end. */
struct ending run_command(const struct config *cfg, unsigned int closed);

/* What the worker process does: acquire the lock, run the command, release the lock.
 * `start` has what the command inherits from whoever started rlock.  *outcome says how
 * the run has ended. */
void run_worker(const struct config *cfg, struct front *front,
    const struct command_start *start, struct outcome *outcome);

#endif
