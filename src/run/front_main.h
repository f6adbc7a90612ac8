/* SPDX-License-Identifier: MIT */
/*
 * front_main: what "rlock -k KEY -- COMMAND" does in the process that the user has started.  This
 * process, the front, has process/guard fork and guard the worker, and reports how the run ended.
 */
#ifndef RLOCK_FRONT_MAIN_H
#define RLOCK_FRONT_MAIN_H

#include "options/config.h"
#include "output/exit_status.h"
#include "process/guard.h"
#include "section/section.h"

/* A section that takes the place of the command. */
struct front_section {
	struct section_setup	 setup;
	struct guard_hooks	 hooks;
	/* For the hooks: what the worker has noted so far. */
	const struct outcome	*outcome;
};

/* Run the command under the lock, by forking a process that does this work.  If bit n of `closed`
 * is set, descriptor n was closed when rlock started, and will be closed for the command, too.
 * Sets *outcome to how the run has ended, and reports that to the user.  section may be NULL. */
void front_main(const struct config *cfg, unsigned int closed,
    struct front_section *section, struct outcome *outcome);

#endif
