/* SPDX-License-Identifier: MIT */
/*
 * spawn: creates the command's first process, with what it has to inherit from rlock's caller.
 */
#ifndef RLOCK_SPAWN_H
#define RLOCK_SPAWN_H

#include <signal.h>
#include <stdint.h>
#include <sys/types.h>

#include "util/fault.h"
#include "process/front.h"
#include "process/pid_variables.h"

/* What the command inherits, and until when it may start. */
struct command_start {
	char *const	*argv;
	char *const	*envp;
	struct pid_variables *pid_variables;	/* entries of envp that get the command's PID */
	sigset_t	 mask;		/* the blocked signals */
	bool		 ignore_chld;	/* ignore SIGCHLD, as rlock's caller did */
	unsigned int	 closed;	/* if bit n (0 to 2) is set, close descriptor n */
	int64_t		 until;		/* do not start at this time or later, since
					   the lease is about to expire */
};

/*
 * Returns as soon as exec(3) has succeeded or failed: the process ID, or -1 and a fault.  After a
 * fault, no process is left.
 *
 * The fault is FAULT_NOENT if there is no such program, FAULT_NOEXEC if it cannot be executed,
 * FAULT_UNAVAILABLE if it was too late to start, and otherwise FAULT_SYSTEM.
 */
pid_t spawn_command(const struct front *f, const struct command_start *start, struct fault *fault);

#endif
