/* SPDX-License-Identifier: MIT */
/*
 * on_unreachable: skips the command, or runs it without a server, if no server can be reached.
 */
#ifndef RLOCK_ON_UNREACHABLE_H
#define RLOCK_ON_UNREACHABLE_H

#include "options/config.h"
#include "output/exit_status.h"
#include "process/command_start_stop.h"

/* Call this after a run with --on-unreachable skip, run or local.  If *o says that no server could
 * be reached, this function does what the option says, and updates *o. */
void on_unreachable_skip_or_run(const struct config *cfg,
    const struct command_start *start, struct outcome *o);

/*
 * Writes to *copy the settings for a run that can't reach a server, but may go on without a lock
 * or with a local one (--on-unreachable run or local).  The copy has its own `endpoint`, and
 * shares all other memory with cfg.  So call endpoint_free for copy->endpoint, and not
 * config_free for the copy.  Returns 0, or -1 and a fault.
 */
int on_unreachable_copy_config(const struct config *cfg, struct config *copy,
    struct fault *fault);

#endif
