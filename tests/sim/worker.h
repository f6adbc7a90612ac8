/* SPDX-License-Identifier: MIT */
/*
 * worker: runs the part of rlock that holds the lock.  worker.c is the only file
 * here that knows how rlock deals with real processes: it stands in for the front
 * (src/process/front.h) and for the command (src/process/command_start_stop.h).
 */
#ifndef SIM_WORKER_H
#define SIM_WORKER_H

#include <stdbool.h>
#include <stdint.h>

#include "options/config.h"

struct process;
struct section_setup;

/* The simulated command: a time at which it ends. */
struct task {
	bool		 running;
	bool		 ignores_term, got_term;
	bool		 reaped;	/* rlock knows that it has ended */
	int		 status;	/* as of waitpid(2) */
	int64_t		 began_at;	/* 0: it has not */
	int64_t		 ends_at;	/* NEVER while it is paused, ... */
	int64_t		 left_us;	/* ... with so much left to do */
	int64_t		 paused_at;	/* 0: it is not paused */
	int64_t		 front_kills_at;	/* the command and the worker */
};

/* Run rlock in the current process.  Returns the exit status. */
int worker_run(const struct config *);

/* Begin the command or the section of the current process.  fence is 0 without a fencing token. */
void worker_begin_task(int64_t fence);

/* What a front would find out about a section.  This is in section.c, because the headers for sections
 * have a struct process of their own. */
const struct section_setup *worker_section_setup(void);

/* The worker was killed: the front kills the command. */
void worker_killed(struct process *);

/* The front got a signal, or was killed itself (0). */
void worker_hears(struct process *, int signal);

#endif
