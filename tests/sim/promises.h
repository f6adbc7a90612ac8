/* SPDX-License-Identifier: MIT */
/*
 * promises: the rules for commands in the rounds of steps.c.  A promise is a lease that one server has
 * granted to a run.  It is for the run's own token, or for the token under which a step runs.
 *
 *   spared     Nobody else takes the lock from a running command, or shortens its lease.  Above all,
 *              --release and --renew do not do so with --note or --id.
 *   lease      A command runs only while a majority of the servers has promised it the lock.
 *   exclusion  Two commands run at once only if they belong to the same holder, as its steps or
 *              nested runs.
 */
#ifndef SIM_PROMISES_H
#define SIM_PROMISES_H

#include <stdbool.h>
#include <stdint.h>

#include "network.h"
#include "runs.h"

/* A token, as run_of_token describes it. */
struct token {
	struct run	*run;		/* NULL: there is none */
	int		 number;
};

/* Call this when a run starts.  A step has the token that it was given, and a nested run has an outer
 * run.  Both are NULL otherwise. */
void promises_add_run(struct run *r, const struct token *given, const struct run *outer);

/* A server has carried out a script for this run. */
void promises_note_script(struct run *caller, struct server *s, const struct words *call,
    const char *reply);

/* A fault has changed the data or the clock of a server. */
void promises_note_fault(unsigned lost_locks);

/* The command of this process begins or ends. */
void promises_note_command(struct process *p, bool begins);

/* Would a script on this server find that the token holds the lock? */
bool promises_server_has(const struct token *t, struct server *s);

#endif
