/* SPDX-License-Identifier: MIT */
/*
 * proxy_guess: some proxies close the connection when they get a command that they do not know.
 * This module guesses the command from when the connection was closed, and says which commands to
 * leave out.  If leaving one out does not help, the guess was wrong, and the next try includes it.
 */
#ifndef RLOCK_PROXY_GUESS_H
#define RLOCK_PROXY_GUESS_H

#include "util/fault.h"

/* A struct of zeros leaves nothing out.  The caller only reads the first three fields. */
struct proxy_guess {
	bool	 without_name;		/* the login leaves out CLIENT SETNAME */
	bool	 without_multi;		/* a waiter sends its script without MULTI and SUBSCRIBE */
	bool	 without_digests;	/* scripts are sent whole, and not by EVALSHA */

	bool	 multi_was_answered, digest_was_answered;
	int	 closes_at_multi;	/* how many connections in a row were closed at MULTI or
					   SUBSCRIBE */
};

/* What was under way when the server closed a connection. */
struct proxy_guess_close {
	const char	*server_name;	/* for a message */
	bool		 at_first_login; /* a login to a server that has never answered */
	bool		 at_subscription;
	bool		 at_digest;
	bool		 is_only_try;	/* the caller would not ask again */
	const char	*command;	/* a command other than a script that awaits its reply, or
					   NULL */
};

/*
 * The server has closed a connection, which *fault reports.  Update the guess and the fault:
 *
 * - During the first login: retry at once without CLIENT SETNAME.
 * - While subscribing, if no such request was ever answered: retry at once.  Leave out MULTI and
 *   SUBSCRIBE if this is the second such close in a row, or if CLIENT SETNAME is already left out.
 *   Otherwise leave out EVALSHA, if the request had it.
 * - At EVALSHA, if that was never answered: leave it out.  Retry at once only if there would be no
 *   retry otherwise, because such a retry does not count as an outage.
 * - While a command awaits its reply, if CLIENT SETNAME is already left out: name the command in
 *   *fault, and rule out a retry.
 */
void proxy_guess_note_close(struct proxy_guess *g, const struct proxy_guess_close *closed,
    struct fault *fault);

/* The server has answered a CLIENT SETNAME that was sent after the login. */
void proxy_guess_note_name_answered(struct proxy_guess *g);

/* The server has answered an EVALSHA. */
void proxy_guess_note_digest_answered(struct proxy_guess *g);

/* The server has answered a request that was meant to subscribe a waiter.  Returns 0, or -1 and
 * the reason if that request has left out SUBSCRIBE. */
int proxy_guess_note_subscription_answered(struct proxy_guess *g, struct fault *why);

#endif
