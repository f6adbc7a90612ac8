/* SPDX-License-Identifier: MIT */
/*
 * worker: the second process of a run, a child of the first one (the front).  It waits for the
 * lock, runs the command under it, and releases the lock when the command has ended.
 */
#ifndef RLOCK_WORKER_H
#define RLOCK_WORKER_H

#include "options/config.h"
#include "output/exit_status.h"
#include "process/command_start_stop.h"
#include "process/front.h"
#include "run/locks.h"

/* Do the whole run, and set *outcome to how it has ended.  `start` has the settings that the
 * command inherits from whoever started rlock, such as the blocked signals. */
void worker_main(const struct config *cfg, const struct fallback *fallback,
    struct front *front, const struct command_start *start, struct outcome *outcome);

#endif
