/* SPDX-License-Identifier: MIT */
/*
 * strays: the command's processes outside its process group, such as those under timeout(1), if
 * rlock cannot adopt orphans.  AWS Lambda and qemu-user have no child subreaper.
 *
 * /proc ties such a process to the command only while its parent lives.  So search before each
 * signal, and remember the processes.  One that was orphaned before any search escapes.
 */
#ifndef RLOCK_STRAYS_H
#define RLOCK_STRAYS_H

#include <sys/types.h>

#include "util/process_table.h"

/* The caller sets `front` and `worker`, and zeroes the rest. */
struct strays {
	pid_t			 front;
	pid_t			 worker;	/* also the ID of the command's group */
	/* All processes of the last search, with `chosen` set for those of the command. */
	struct process_table	 all;
};

void strays_destroy(struct strays *s);

/* Add the command's new processes, and forget those that have ended. */
void strays_search(struct strays *s);

/* Signal the strays that the last search has found: all of them, or only those whose parent is not
 * in the command.  strays_signal returns whether it has reached any; signal 0 only tests that. */
bool strays_signal(const struct strays *s, int signal);
void strays_signal_orphans(const struct strays *s, int signal);

#endif
