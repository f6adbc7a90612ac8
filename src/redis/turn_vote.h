/* SPDX-License-Identifier: MIT */
/*
 * turn_vote: merges what several servers tell a run that joins a lock (scripts/join.lua).  They may
 * disagree on the run's parent, for example if the parent holds only a bare majority, or is just
 * releasing the lock.
 */
#ifndef RLOCK_TURN_VOTE_H
#define RLOCK_TURN_VOTE_H

#include "options/config.h"
#include "protocol/answer.h"
#include "protocol/lock.h"
#include "redis/majority.h"

/* The answers to one round of requests for the lock. */
struct turn_vote {
	int		 count;		/* the number of servers */
	/* the parent that each server has named, or "" */
	char		 parents[CONFIG_SERVERS_MAX][TOKEN_MAX];
	/* the turns from all servers that have made the run wait, merged into one */
	struct turn	 merged;
};

void turn_vote_begin(struct turn_vote *v, int count);
void turn_vote_note(struct turn_vote *v, int server, const struct answer *answer);

/* The parent that most servers have named, or "". */
const char *turn_vote_parent(const struct turn_vote *v);

/* Does the parent that most servers have named lack a majority, which the missing votes could still
 * give it? */
bool turn_vote_is_open(const struct turn_vote *v, const enum vote *votes);

/* Sets the turn and the parent in the answer for a run that has to wait.  `known` has what the run
 * has sent with its request: its parent, and its elder, the ancestor that it joins if the parent
 * ends. */
void turn_vote_put_wait(const struct turn_vote *v, const struct grant *known,
    struct answer *answer);

#endif
