/* SPDX-License-Identifier: MIT */
/*
 * named_jobs: the jobs that the patterns of --pause or --resume select, and for each of them, the
 * pause that is to begin or to end.
 */
#ifndef RLOCK_NAMED_JOBS_H
#define RLOCK_NAMED_JOBS_H

#include "commands/lock_list.h"

/* The exit status if a pattern matches no job, or no pause has ended. */
#define NAMED_JOBS_NOT_FOUND 1

struct named_job {
	struct named_job	*next;
	struct lock_status	 status;	/* as read before any pause began or ended */
	/* The pause in `status` that has the note of --note, or NULL. */
	const struct job_pause	*pause;
	char			 token[TOKEN_MAX];	/* of the pause to begin or end, or "" */
	/* The tokens of the runs and sections that this process is inside of, separated by spaces,
	 * or NULL. */
	char			*outer_tokens;
	enum verdict		 verdict;		/* the last answer of scripts/pause.lua */
	char			 holder[TOKEN_MAX];	/* the token in that answer */
	bool			 is_outside_job;	/* that holder is not part of the job */
	char			 name[];
};

struct named_jobs {
	const struct config	*cfg;
	struct outcome		*outcome;
	struct named_job	*first, **end;
	int64_t			 waits_until;	/* a failed request is retried until this time */
};

/* Returns 0, or -1 and a fault.  If a pattern matches no job, it says so, sets the outcome, and
 * returns 1.  Call named_jobs_destroy in all cases. */
int named_jobs_find(struct named_jobs *jobs, const struct config *cfg, struct outcome *o);
void named_jobs_destroy(struct named_jobs *jobs);

/* Stores an answer to LOCK_PAUSE in the job. */
void named_jobs_note_answer(struct named_job *job, const struct answer *answer);

/* Sends LOCK_PAUSE for each job that has a token, and notes the answers.  Returns 0, or -1 and a
 * fault. */
int named_jobs_send(struct named_jobs *jobs, const struct pause_args *args);

#endif
