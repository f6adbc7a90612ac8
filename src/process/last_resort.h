/* SPDX-License-Identifier: MIT */
/*
 * last_resort: pauses the whole shell job, so that the front can kill the command in time.
 *
 * At a terminal, the command shares the job's process group, so rlock has to kill its processes one
 * by one.  If they keep the CPUs busy, that can take seconds, and the lease would expire first.  A
 * signal to the group takes one call.  It also hits rlock's caller, though: a shell reports the job as
 * stopped, and sudo(8) or script(1) never recovers.
 */
#ifndef RLOCK_LAST_RESORT_H
#define RLOCK_LAST_RESORT_H

#include <sys/types.h>

/* Call these in the front, before and after it kills the command.  `listener` may be 0. */
void last_resort_pause_job(pid_t worker, pid_t listener);
void last_resort_resume_job(void);

#endif
