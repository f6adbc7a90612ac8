/* SPDX-License-Identifier: MIT */
/*
 * leftovers: corrects the command's status if a stop ends a process that the first one has left.
 *
 * A rollback may restart a daemon and exit, and the stop then kills that daemon.  The rollback's
 * status would be false, so the command counts as killed by the signal that has ended the daemon.
 *
 * Only a signal that rlock sends after the first process has exited counts: a process that got the
 * signal together with the first one may just take longer to obey it.  A process that ignored the
 * signal has ended on its own.
 */
#ifndef RLOCK_LEFTOVERS_H
#define RLOCK_LEFTOVERS_H

#include <stdint.h>
#include <sys/types.h>

#include "util/process_table.h"
#include "process/supervisor.h"

/* The caller sets `supervisor`, and zeroes the rest.  Call the functions only after the first process
 * has ended, except leftovers_destroy. */
struct leftovers {
	struct supervisor	*supervisor;
	/* A bit for each signal that the worker's children got: all, or those outside the command's
	 * group. */
	uint64_t		 sent_to_group, sent_to_others;
	struct process_table	 children;	/* as they were before the first of these signals */
	/* For SUPERVISOR_LEFTOVER_ENDED: that process, and what the first one has exited with. */
	pid_t			 pid;
	int			 exit_code;
};

void leftovers_destroy(struct leftovers *l);

/* rlock is about to send this signal to the children outside the command's group, and with
 * includes_group, to the others, too. */
void leftovers_note_signal(struct leftovers *l, int signal, bool includes_group);

/* Is rlock stopping a command whose status does not report a kill? */
bool leftovers_can_change_status(const struct leftovers *l);

/* While leftovers_can_change_status is true, call this for each child that has ended, before
 * reaping it. */
void leftovers_note_end(struct leftovers *l, pid_t child, bool is_in_group);

#endif
