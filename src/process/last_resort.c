/* SPDX-License-Identifier: MIT */
#include "process/last_resort.h"

#include <signal.h>
#include <unistd.h>

/* A new group gets the ID of the process that makes it, and the job may have the front's ID. */
static bool
move_to_listener(pid_t listener)
{
	return listener != 0 && setpgid(listener, listener) == 0 && setpgid(0, listener) == 0;
}

void
last_resort_pause_job(pid_t worker, pid_t listener)
{
	pid_t job_group = getpgrp();

	kill(worker, SIGSTOP); /* it may be resuming processes for their cleanup */

	/* kill(2) cannot name group 1, or a group outside this PID namespace.  If the front has to stay
	 * in the job, it uses a signal that it blocks. */
	if (job_group <= 1 || !move_to_listener(listener)) {
		kill(0, SIGTSTP);
		return;
	}

	kill(-job_group, SIGSTOP);
	(void)setpgid(0, job_group);
}

void
last_resort_resume_job(void)
{
	kill(0, SIGCONT);
}
