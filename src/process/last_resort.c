/* SPDX-License-Identifier: MIT */
#include "process/last_resort.h"

#include <signal.h>
#include <unistd.h>

/* Move the front out of the job's group.  The front cannot make a new group, because that would get
 * the front's ID, which the job's group may already have.  So it joins a group of the listener. */
static bool
move_to_listener(pid_t listener)
{
	return listener != 0 && setpgid(listener, listener) == 0 && setpgid(0, listener) == 0;
}

void
last_resort_pause_job(pid_t worker, pid_t listener)
{
	pid_t job_group = getpgrp();

	/* Suspend the worker first, because it may be resuming processes for their cleanup. */
	kill(worker, SIGSTOP);

	/* kill(2) cannot name group 1, or a group outside this PID namespace.  If the front has to
	 * stay in the job's group, SIGSTOP would suspend the front, too.  So it sends SIGTSTP,
	 * which it blocks. */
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
