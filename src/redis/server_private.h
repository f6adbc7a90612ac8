/* SPDX-License-Identifier: MIT */
/*
 * server_private: what server.c and server_redirect.c share.  No other file includes it.
 */
#ifndef RLOCK_SERVER_PRIVATE_H
#define RLOCK_SERVER_PRIVATE_H

#include "redis/conn.h"
#include "redis/discovery.h"
#include "local/local_server.h"
#include "redis/server.h"

struct server {
	struct loop *loop;
	const struct config *cfg;
	const struct endpoint *endpoint;
	char *conn_name;
	const struct server_handlers *handlers;
	void *arg;
	struct local_server *local; /* answers in place of a server for local: URLs and for
				       --on-unreachable run; otherwise NULL */

	/* Where to connect: `endpoint`, or `found`, or NULL if the address is not known yet. */
	const struct endpoint *target;
	/* The IP addresses that the host in `target` had last time.  rlock uses them if no name
	 * server answers. */
	struct addresses known;
	/* If the URL names Sentinels or a cluster, rlock has to ask them for the server's address.
	 * This search is called discovery. */
	bool uses_discovery;
	struct discovery *discovery; /* the search that is under way, or NULL */
	struct endpoint found; /* the address that was found; found.host is from malloc(3) */
	/* Sentinels or servers of the cluster that an answer has named, and that are not in the
	 * URL.  rlock asks them, too. */
	struct discovery_hosts more_hosts;

	struct conn *current;
	struct conn *slow; /* an older connection.  It did not answer in time, but may
			      still do so */
	bool login_answered;	   /* the server has accepted or refused the last login */
	bool was_reached;  /* the server has answered a login at least once */
	/* The current "question": the operation `op` that the caller wants for these locks. */
	struct lock *locks;
	size_t count; /* the number of `locks`; usually 1 */
	size_t answers_due;
	enum lock_op op;
	bool asking;	    /* the handlers still expect an answer or a failure */
	/* Whether an answer that arrives now is passed to the handlers.  Unlike `asking`, this
	 * stays true after a timeout, so that a late answer still counts. */
	bool accepting;
	uint32_t tag;	    /* the number of this question */
	/* Answers with a lower tag are ignored.  If a question is repeated after a timeout,
	 * first_tag does not change, so that a late answer to the earlier try still counts. */
	uint32_t first_tag;
	int redirects;	    /* how often a cluster has redirected this question */
	int64_t limit_ms;   /* how long the server may take to answer */
	bool limit_covers_connect; /* limit_ms includes connecting and the login */
	struct loop_timer timer;
	struct fault start_fault; /* why the question could not be sent */
	bool start_failed;
};

/* The question has failed: stop its timer, and call the handler `failed`. */
void server_report_failure(struct server *s, enum server_failure why,
    const struct fault *fault);

/* Start to connect to the address in s->target.  Returns 0, or -1 and s->start_fault. */
int server_connect(struct server *s);

/* Send the question on the connection s->current.  Returns 0, or -1 and s->start_fault. */
int server_send_question(struct server *s);

/* --- server_redirect.c -------------------------------------------------------- */

/*
 * Start to ask the Sentinels or the cluster which server has the lock.  The question is sent later,
 * when the address is known.  Returns 0, or -1 and s->start_fault.
 */
int server_discover_and_send(struct server *s);

/* If the reply on connection c is a cluster's redirect to another server, send the question there,
 * but only if c is s->current.  If the reply says that this server has become a read-only replica,
 * disconnect and report a failure; the next question then looks for the new primary.  Returns true
 * for these two kinds of reply.  For any other, does nothing and returns false. */
bool server_handle_redirect_or_readonly(struct server *s, const struct conn *c,
    const struct reply *reply);

#endif
