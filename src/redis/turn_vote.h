/* SPDX-License-Identifier: MIT */
/*
 * turn_vote: merges what several servers tell a run that joins a lock (scripts/join.lua).  They may
 * disagree on its parent, such as when that holds a bare majority, or is just releasing the lock.
 */
#ifndef RLOCK_TURN_VOTE_H
#define RLOCK_TURN_VOTE_H

#include "options/config.h"
#include "protocol/answer.h"
#include "protocol/lock.h"
#include "redis/majority.h"

/* The answers to one round of requests for the lock. */
struct turn_vote {
	int		 count;		/* of servers */
	char		 parents[CONFIG_SERVERS_MAX][TOKEN_MAX];	/* as each has named it, or "" */
	struct turn	 merged;	/* from all servers that have made the run wait */
};

void turn_vote_begin(struct turn_vote *v, int count);
void turn_vote_note(struct turn_vote *v, int server, const struct answer *answer);

/* The parent that most servers have named, or "". */
const char *turn_vote_parent(const struct turn_vote *v);

/* Whether that parent lacks a majority, which the missing votes could still give it. */
bool turn_vote_is_open(const struct turn_vote *v, const enum vote *votes);

/* Sets the turn and the parent in the answer for a run that has to wait.  `known` has the parent
 * and the elder that the run has sent with its request. */
void turn_vote_put_wait(const struct turn_vote *v, const struct grant *known,
    struct answer *answer);

#endif
