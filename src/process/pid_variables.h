/* SPDX-License-Identifier: MIT */
/*
 * pid_variables: systemd sets LISTEN_PID and WATCHDOG_PID to the process that may use a unit's
 * sockets and watchdog.  A daemon uses neither unless the variables hold the daemon's PID.  If they
 * hold rlock's PID, rlock substitutes the command's.
 */
#ifndef RLOCK_PID_VARIABLES_H
#define RLOCK_PID_VARIABLES_H

#include <sys/types.h>

#define PID_VARIABLES_COUNT 2

/* The new entries of the environment.  An unused one is empty. */
struct pid_variables {
	char	 entries[PID_VARIABLES_COUNT][32];
};

/* If LISTEN_PID or WATCHDOG_PID in envp has the value `front`, replace that entry with one in *v.
 * pid_variables_fill adds the new value later. */
void pid_variables_prepare(struct pid_variables *v, char **envp, pid_t front);

/* Write this process's ID into the entries.  This is safe between vfork(2) and exec. */
void pid_variables_fill(struct pid_variables *v);

#endif
