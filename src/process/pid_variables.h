/* SPDX-License-Identifier: MIT */
/*
 * pid_variables: systemd says in LISTEN_PID and WATCHDOG_PID for which process a unit's sockets and
 * watchdog are meant, and a daemon ignores them if that is another process.  If these variables
 * name rlock, they have to name the command instead.
 */
#ifndef RLOCK_PID_VARIABLES_H
#define RLOCK_PID_VARIABLES_H

#include <sys/types.h>

#define PID_VARIABLES_COUNT 2

/* The new entries of the environment.  An unused one is empty. */
struct pid_variables {
	char	 entries[PID_VARIABLES_COUNT][32];
};

/* Replace the entries of envp that name `front` with those of *v, which have no value yet. */
void pid_variables_prepare(struct pid_variables *v, char **envp, pid_t front);

/* Give them the ID of this process.  This is safe between vfork(2) and exec. */
void pid_variables_fill(struct pid_variables *v);

#endif
