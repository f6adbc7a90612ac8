/* SPDX-License-Identifier: MIT */
/*
 * pausers: with -U, a few more processes run --pause and --resume for the jobs of a round.  pausers.c
 * begins with the rules.
 */
#ifndef SIM_PAUSERS_H
#define SIM_PAUSERS_H

#include <stdbool.h>
#include <stdint.h>

#include "network.h"

#define PAUSERS 3 /* processes */

/* What a mode tells the pausers about its round. */
struct pausers_setting {
	const char	*url;
	unsigned	 jobs;		/* a bit for each lock that has runs with --every */
	bool		 has_idle_job;	/* the pausers add job D, so that their requests come in batches */
	int		 first_process;	/* of the PAUSERS that the mode does not use */
	int64_t		 until;		/* no --pause starts later */
	int64_t		 length_us;	/* a pause lasts for up to this time */
	/* The other fields may be NULL. */
	struct server *const *primary;	/* if that is not always the first server */
	bool		(*new_run)(struct process *p);	/* in place of run_new; false: there is no room */
	void		(*after_script)(void);	/* of a pauser; the server's after_script is not called */
	void		(*after_forget)(int lock);	/* without this, the pausers never use --forget */
};

/* From now on, rounds have pausers.  Without this call, the functions below do nothing. */
void pausers_enable(void);
bool pausers_exist(void);

/* Call this once the servers have their after_script. */
void pausers_begin(const struct pausers_setting *of_round);
void pausers_end(void);

/* The command of this process has just begun. */
void pausers_note_command(const struct process *p);

/* A fault has changed the primary's data or its clock, as for rules_changed_by_fault. */
void pausers_note_change(unsigned lost_locks);

/* A replica has just been promoted.  This only counts. */
void pausers_note_failover(void);

/* Let one of the pausers take its next action within this time, if it is idle. */
void pausers_start_within(int64_t us);

void pausers_print(void);

#endif
