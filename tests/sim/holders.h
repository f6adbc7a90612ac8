/* SPDX-License-Identifier: MIT */
/*
 * holders: who holds lock A on each server in the rounds of steps.c, read from the server's keys.
 */
#ifndef SIM_HOLDERS_H
#define SIM_HOLDERS_H

#include <stdbool.h>
#include <stdint.h>

#include "network.h"
#include "runs.h"

#define HOLDINGS_MAX 200

struct holding {
	struct run	*run;
	int		 token;		/* its number */
	int		 slot;		/* -1 without -j */
	int64_t		 until;
};

struct holders {
	char		 kind;		/* of the lock, as in struct run; 0: it is free */
	int		 count;
	struct holding	 at[HOLDINGS_MAX];
};

/* What one script, a fault or the mere passing of time has done on one server. */
struct change {
	int		 server;	/* an index */
	const struct holders *before, *now;
	struct run	*caller;	/* NULL if there was no script */
	const struct words *call;
	bool		 acquires;	/* the script asks for the lock */
	int		 verdict;	/* the first element of its answer */
	bool		 is_answer_held_up; /* or lost, on its way to the caller */
};

void holders_reset(void);

/* Read the server's keys again.  The result has no script, and is valid until the next call. */
struct change holders_update(struct server *s);

/* As last read. */
const struct holders *holders_on(int server);

/* The run's holding with its newest token, or NULL. */
const struct holding *holders_find(const struct holders *h, const struct run *r);

/* The nearest of these holders that r names, or NULL. */
struct run *holders_find_parent(const struct holders *h, const struct run *r);

/* On how many servers does the run hold the lock? */
int holders_count_servers(const struct run *r);

bool holders_is_majority(int count);

#endif
