/* SPDX-License-Identifier: MIT */
/*
 * idle_job: guesses whether the rest of rlock's shell job can do without the terminal.  A script or
 * make(1) that waits for rlock can, and so can a final tee(1).  In "rlock ... | less", less cannot.
 *
 * The guess relies on /proc/PID/wchan, which is not a stable interface, and on the names of a few
 * callers.  In any doubt the answer is no, and the command still gets the terminal when it tries to
 * use it.
 */
#ifndef RLOCK_IDLE_JOB_H
#define RLOCK_IDLE_JOB_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "process/terminal.h"

/* Is each process of t->job_group, except the front, only waiting?  While the caller is still
 * starting the job, this blocks for up to limit_ms. */
bool idle_job_guess(const struct terminal *t, pid_t front, int64_t limit_ms);

#endif
