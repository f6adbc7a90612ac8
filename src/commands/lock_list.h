/* SPDX-License-Identifier: MIT */
/*
 * lock_list: asks one question about many locks, in batches.  In a cluster, it changes the query to
 * talk to one primary after the other.
 */
#ifndef RLOCK_LOCK_LIST_H
#define RLOCK_LOCK_LIST_H

#include <stddef.h>

#include "commands/primaries.h"
#include "commands/query.h"

struct listed_lock {
	char	*name;
	int	 server;	/* in a cluster, the index of the primary that has this lock */
	void	*data;		/* for the caller, which also has to free it */
};

struct lock_list {
	struct query		*query;
	struct primaries	 primaries;	/* empty unless the server is in a cluster */
	int			 server;	/* the index of the server that is being asked, or -1 */
	struct listed_lock	*locks;
	size_t			 count;
};

/* Unless noted otherwise, the functions return 0, or -1 and set the fault of the query's outcome. */

/* Begins an empty list, and finds the primaries of a cluster.  The caller must have opened the
 * query.  It has to call lock_list_destroy even after a failure, and may close the query only after
 * that. */
int lock_list_init(struct lock_list *l, struct query *query);
void lock_list_destroy(struct lock_list *l);

/* Sends all further requests to primary number i of the cluster. */
int lock_list_switch_server(struct lock_list *l, int i);

int lock_list_add(struct lock_list *l, const char *name, int server, void *data);

/* Like lock_list_add, but finds out which server has the lock.  If no primary of the cluster can
 * have the lock, it adds nothing, and returns 1. */
int lock_list_add_name(struct lock_list *l, const char *name, void *data);

/* Like lock_list_add_name, but it is an error if no primary can have the lock. */
int lock_list_add_job(struct lock_list *l, const char *name, void *data);

/* Sorts the locks by server and then by name, and removes duplicates. */
void lock_list_sort(struct lock_list *l);

struct lock_list_question {
	struct question	 question;	/* lock_list_ask sets question.lock */
	/* Fills in what the question needs in `lock`, besides its keys and database.  May be
	 * NULL. */
	void	(*prepare)(const struct listed_lock *listed, struct lock *lock);
	/* Receives the answer for one lock, and returns 0 or -1 like a query_fn.  Unless the
	 * question is LOCK_STATUS, it can be called again for the same lock after a failover. */
	int	(*answer)(void *arg, struct listed_lock *listed, const struct answer *answer);
	void	*arg;
};

int lock_list_ask(struct lock_list *l, const struct lock_list_question *question);

#endif
