/* SPDX-License-Identifier: MIT */
/*
 * front_main: what "rlock -k KEY -- COMMAND" does in the process that the user has started.
 */
#ifndef RLOCK_FRONT_MAIN_H
#define RLOCK_FRONT_MAIN_H

#include "options/config.h"
#include "output/exit_status.h"
#include "process/command_start_stop.h"

/* Run the command under the lock, by forking a process that does this work.  If bit n of `closed`
 * is set, descriptor n was closed when rlock started, and will be closed for the command, too.
 * Sets *outcome to how the run has ended, and reports that to the user. */
void front_main(const struct config *cfg, unsigned int closed,
    struct outcome *outcome);

/* Fork a worker process, which acquires the lock and runs the command, and wait until it ends.  If
 * it dies or hangs, kill the command.  `start` has the signal settings that the command inherits.
 * Sets *outcome to how the run has ended. */
void front_fork_and_guard_worker(const struct config *cfg,
    const struct command_start *start, struct outcome *outcome);

#endif
