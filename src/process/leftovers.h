/* SPDX-License-Identifier: MIT */
/*
 * leftovers: corrects the command's status if a stop ends a process that outlives its first one.
 *
 * When rlock stops a script, its rollback may restart a daemon and exit.  The stop then kills that
 * daemon, too.  The script's exit status would hide this, so the command counts as killed by the
 * signal that has ended the daemon.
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
	/* A bit for each signal that the worker's children got: sent_to_group for the children in
	 * the command's group, and sent_to_others for those outside it. */
	uint64_t		 sent_to_group, sent_to_others;
	/* The worker's children, as they were before rlock sent the first of those signals. */
	struct process_table	 children;
	/* For SUPERVISOR_LEFTOVER_ENDED: the process that the stop has ended, and the exit status
	 * of the command's first process. */
	pid_t			 pid;
	int			 exit_code;
};

void leftovers_destroy(struct leftovers *l);

/* rlock is about to send this signal to the children outside the command's group.  With
 * includes_group, it also goes to the children in that group. */
void leftovers_note_signal(struct leftovers *l, int signal, bool includes_group);

/* Is rlock stopping a command whose status does not report a kill? */
bool leftovers_can_change_status(const struct leftovers *l);

/* While leftovers_can_change_status is true, call this for each child that has ended, before
 * reaping it. */
void leftovers_note_end(struct leftovers *l, pid_t child, bool is_in_group);

#endif
