/* SPDX-License-Identifier: MIT */
#include "process/last_resort.h"

#include <signal.h>
#include <unistd.h>

#include "util/system.h"

/* If the front is this late, the host has slept through the end of the lease. */
#define SLEPT_MS 1000

bool
last_resort_is_needed(const struct front *f)
{
	bool is_kill_time = f->worker_status == -1 && f->send_error == 0 && !f->is_dismissed;
	bool has_slept = system_now() - f->memory->kill_at >= SLEPT_MS;

	return front_shares_group(f) && is_kill_time && !f->memory->all_killed && !has_slept;
}

/* A new group gets the ID of the process that makes it, and the job may have the front's ID. */
static bool
move_to_listener(const struct front *f)
{
	return f->listener != 0 && setpgid(f->listener, f->listener) == 0 &&
	    setpgid(0, f->listener) == 0;
}

void
last_resort_pause_job(const struct front *f)
{
	kill(f->worker, SIGSTOP); /* it may be resuming processes for their cleanup */

	/* kill(2) cannot name group 1, or a group outside this PID namespace.  If the front has to stay
	 * in the job, it uses a signal that it blocks. */
	if (f->job_group <= 1 || !move_to_listener(f)) {
		kill(0, SIGTSTP);
		return;
	}

	kill(-f->job_group, SIGSTOP);
	(void)setpgid(0, f->job_group);
}

void
last_resort_resume_job(void)
{
	kill(0, SIGCONT);
}
