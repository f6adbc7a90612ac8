/* SPDX-License-Identifier: MIT */
/*
 * majority: counts the votes of several independent servers.  A lock is held if more than half
 * of all servers have granted it, no matter how many can be reached.  Source: the Redlock
 * algorithm, "Distributed Locks with Redis".
 */
#ifndef RLOCK_MAJORITY_H
#define RLOCK_MAJORITY_H

/* What one server says, and what all of them together say. */
enum vote {
	VOTE_OPEN,		/* not known yet: answers are missing */
	VOTE_OK,		/* the lock is granted, renewed or released */
	VOTE_HELD,		/* somebody else holds it */
	VOTE_FREE,		/* nobody holds it */
	VOTE_UNREACHABLE,	/* nobody knows: there is no answer */
	VOTE_REFUSED,		/* the server refuses to vote */
	VOTE_NOT_ASKED		/* this server was not asked, since it has not
				   granted the lock */
};

/* How many of so many servers are a majority. */
int majority_size(int servers);

/* Was the lock acquired?  The result is VOTE_OPEN until the missing votes cannot change it. */
enum vote majority_decide_acquire(const enum vote *votes, int count);

/* Was the lock renewed, or is it lost?  It is lost only if no majority can hold it any more.
 * Servers that do not answer may still hold it. */
enum vote majority_decide_renew(const enum vote *votes, int count);

/*
 * Was the lock released, or had it been lost before?  The result is VOTE_OPEN until every
 * server has answered or failed.  If a majority has answered, the other servers do not matter:
 * another run can now acquire the lock from that majority.
 */
enum vote majority_decide_release(const enum vote *votes, int count);

#endif
