/* SPDX-License-Identifier: MIT */
/*
 * server_redirect: finds the server again after a failover, or after the lock has moved
 * to another node of a cluster.
 */
#include "redis/server_parts.h"

#include <stdlib.h>
#include <string.h>

#include "redis/redirect_error.h"

/* After more redirects in a row than this, the nodes probably redirect in a loop. */
#define REDIRECTS_MAX 5

/* Each Sentinel or node has at most this long to say which server is responsible for the lock. */
#define DISCOVERY_MAX_MS 1000

/* Use this address for all new connections.  If host is "", only the port changes.  Returns 0, or
 * -1 and v->start_fault. */
static int
set_address(struct server *v, const char *host, int port)
{
	char *copy =
	    strdup(host[0] == '\0' && v->found.host != NULL ? v->found.host :
							      host);

	if (copy == NULL)
		return fault_set_no_memory(&v->start_fault);
	free(v->found.host);
	v->found = *v->endpoint;
	v->found.kind = ENDPOINT_TCP;
	v->found.host = copy;
	v->found.port = port;
	v->target = &v->found;
	/* Forget the cached IP addresses: they are for the old host and port. */
	v->known.count = 0;
	return 0;
}

/* Connect to this address, and send the question (the caller's current request) there. */
static void
ask_at_address(struct server *v, const char *host, int port,
    bool send_asking_first)
{
	static const struct request ask = { .argc = 1, .argv = { "ASKING" } };

	if (set_address(v, host, port) == -1 || server_connect(v) == -1) {
		server_report_failure(v, SERVER_NOT_CONNECTED, &v->start_fault);
		return;
	}
	/* While the cluster is moving the lock's keys, their new node redirects a question back
	 * to the old node, unless the command ASKING comes first. */
	if (send_asking_first)
		(void)conn_send(v->current, &ask, 0);
	if (server_send_question(v) == -1)
		server_report_failure(v, SERVER_NOT_CONNECTED, &v->start_fault);
}

/* A node of the cluster has answered that `to` is responsible for the lock's keys: ask there. */
static void
follow_redirect(struct server *v, const struct redirect *to)
{
	struct fault fault;

	conn_close(v->current);
	v->current = NULL;
	if (++v->redirects <= REDIRECTS_MAX) {
		ask_at_address(v, to->host, to->port, to->asking);
		return;
	}
	fault_set(&fault, FAULT_UNAVAILABLE, 0,
	    "%s: its nodes redirect requests in a loop",
	    v->endpoint->display_name);
	server_report_failure(v, SERVER_NOT_CONNECTED, &fault);
}

/* If the reply names another node of the cluster, send the request there.  If it says that the
 * server is a read-only replica, disconnect and report a failure.  Returns false for any other
 * reply, which the caller then has to handle. */
bool
server_handle_redirect_or_readonly(struct server *v, const struct conn *c,
    const struct reply *reply)
{
	struct redirect to;
	struct fault fault;

	if (v->endpoint->kind == ENDPOINT_CLUSTER &&
	    redirect_parse_error(reply_error(reply), &to)) {
		/* A connection that has timed out stays open for late replies.  Ignore a
		 * redirect from there: the question is sent again on a new connection. */
		if (c == v->current)
			follow_redirect(v, &to);
		return true;
	}
	if (!redirect_is_replica_error(reply_error(reply)))
		return false;
	/* This server has become a replica.  Disconnect, so that rlock looks for the new primary
	 * before it sends the next question. */
	fault_set(&fault, FAULT_UNAVAILABLE, 0, "%s: no longer the primary",
	    v->endpoint->display_name);
	server_disconnect(v);
	server_report_failure(v, SERVER_NOT_CONNECTED, &fault);
	return true;
}

/* The search for the server that has the lock has ended.  Send the current request to the address
 * that was found, or report `why` the search has failed. */
static void
server_on_discovered(void *arg, const char *host, int port,
    const struct fault *why)
{
	struct server *v = arg;
	struct fault fault;

	v->discovery = NULL;
	if (why == NULL) {
		ask_at_address(v, host, port, false);
		return;
	}
	fault_set(&fault, why->code, 0, "%s: %s", v->endpoint->display_name,
	    why->text);
	server_report_failure(v, SERVER_NOT_CONNECTED, &fault);
}

/* Start to ask the Sentinels or the cluster which server has the lock.  The current request is sent
 * when the address is known.  Returns -1 and sets v->start_fault if the search cannot start. */
int
server_discover_and_send(struct server *v)
{
	int64_t limit_ms = v->cfg->connect_timeout_ms;

	if (v->discovery == NULL)
		v->discovery = discovery_start(v->loop, v->endpoint,
		    &v->more_hosts,
		    v->endpoint->kind == ENDPOINT_CLUSTER ?
			v->locks->keys.lock :
			NULL,
		    v->endpoint->tls ? &v->cfg->tls : NULL, v->conn_name,
		    limit_ms < DISCOVERY_MAX_MS ? limit_ms : DISCOVERY_MAX_MS,
		    server_on_discovered, v, &v->start_fault);
	return v->discovery == NULL ? -1 : 0;
}
