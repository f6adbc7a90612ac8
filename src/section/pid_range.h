/* SPDX-License-Identifier: MIT */
/*
 * pid_range: the process IDs that the kernel has gone through between two moments.  It assigns IDs
 * in ascending order, skips those that are in use, and wraps around at a limit.  If that limit is
 * 32,768, a busy host wraps around several times a minute.
 *
 * A range includes the skipped IDs, so only a process's start time shows that it is new.  That time
 * alone would be too coarse, because it counts in ticks of 10 ms.
 */
#ifndef RLOCK_PID_RANGE_H
#define RLOCK_PID_RANGE_H

#include <sys/types.h>

/* Both ends are results of process_newest_pid.  The range is empty if one of them is 0. */
struct pid_range {
	pid_t	 from;	/* not included */
	pid_t	 to;
};

bool pid_range_has(struct pid_range r, pid_t pid);

/* Remove the first ID from the range, and return it.  Returns 0 if the range is empty. */
pid_t pid_range_next(struct pid_range *r);

#endif
