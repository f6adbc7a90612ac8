/* SPDX-License-Identifier: MIT */
/*
 * server_redirect: finds the server again after a failover, or after the lock has moved to another
 * server of a cluster.  It also parses the errors that announce this, such as MOVED.
 */
#include "redis/server_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/parse.h"
#include "redis/server_redirect.h"

/* After more redirects in a row than this, the servers probably redirect in a loop. */
#define REDIRECTS_MAX 5

/* Each Sentinel or server has at most this long to say which server is responsible for the lock. */
#define DISCOVERY_MAX_MS 1000

/* Parses the error by which a cluster redirects a request to another server, "MOVED SLOT HOST:PORT"
 * or "ASK SLOT HOST:PORT", into *to.  Returns false for any other error. */
bool
redirect_from_error(const char *error, struct redirect *to)
{
	const char *at, *colon;
	int64_t number;
	size_t len;

	if (error == NULL)
		return false;
	to->asking = strncmp(error, "ASK ", 4) == 0;
	if (!to->asking && strncmp(error, "MOVED ", 6) != 0)
		return false;
	at = strchr(error, ' ') + 1;
	at += strspn(at, "0123456789");
	if (*at++ != ' ' || (colon = strrchr(at, ':')) == NULL ||
	    (number = parse_digits(colon + 1, strlen(colon + 1), 1, 65535)) ==
		-1)
		return false;
	len = (size_t)(colon - at);
	if (len >= sizeof(to->host))
		return false;
	snprintf(to->host, sizeof(to->host), "%.*s", (int)len, at);
	if (strcmp(to->host, "?") == 0)
		to->host[0] = '\0';
	to->port = (int)number;
	return true;
}

bool
redirect_is_replica_error(const char *error)
{
	return error != NULL && strstr(error, "READONLY ") != NULL;
}

/* Use this address for all new connections.  If host is "", only the port changes.  Returns 0, or
 * -1 and s->start_fault. */
static int
set_address(struct server *s, const char *host, int port)
{
	char *copy =
	    strdup(host[0] == '\0' && s->found.host != NULL ? s->found.host :
							      host);

	if (copy == NULL)
		return fault_set_no_memory(&s->start_fault);
	free(s->found.host);
	s->found = *s->endpoint;
	s->found.kind = ENDPOINT_TCP;
	s->found.host = copy;
	s->found.port = port;
	s->target = &s->found;
	/* Forget the cached IP addresses: they are for the old host and port. */
	s->known.count = 0;
	return 0;
}

/* Connect to this address, and send the question (the caller's current request) there. */
static void
ask_at_address(struct server *s, const char *host, int port,
    bool send_asking_first)
{
	static const struct request ask = { .argc = 1, .argv = { "ASKING" } };

	if (set_address(s, host, port) == -1 || server_connect(s) == -1) {
		server_report_failure(s, SERVER_NOT_CONNECTED, &s->start_fault);
		return;
	}
	/* While the cluster is moving the lock's keys, their new server redirects a question back
	 * to the old server, unless the command ASKING comes first. */
	if (send_asking_first)
		(void)conn_send(s->current, &ask, 0);
	if (server_send_question(s) == -1)
		server_report_failure(s, SERVER_NOT_CONNECTED, &s->start_fault);
}

/* A server of the cluster has answered that `to` is responsible for the lock's keys: ask there. */
static void
follow_redirect(struct server *s, const struct redirect *to)
{
	struct fault fault;

	conn_close(s->current);
	s->current = NULL;
	if (++s->redirects <= REDIRECTS_MAX) {
		ask_at_address(s, to->host, to->port, to->asking);
		return;
	}
	fault_set(&fault, FAULT_UNAVAILABLE, 0,
	    "%s: its servers redirect requests in a loop",
	    s->endpoint->display_name);
	server_report_failure(s, SERVER_NOT_CONNECTED, &fault);
}

/* If the reply names another server of the cluster, send the request there.  If it says that the
 * server is a read-only replica, disconnect and report a failure.  Returns false for any other
 * reply, which the caller then has to handle. */
bool
server_handle_redirect_or_readonly(struct server *s, const struct conn *c,
    const struct reply *reply)
{
	struct redirect to;
	struct fault fault;

	if (s->endpoint->kind == ENDPOINT_CLUSTER &&
	    redirect_from_error(reply_error(reply), &to)) {
		/* A connection that has timed out stays open for late replies.  Ignore a
		 * redirect from there: the question is sent again on a new connection. */
		if (c == s->current)
			follow_redirect(s, &to);
		return true;
	}
	if (!redirect_is_replica_error(reply_error(reply)))
		return false;
	/* This server has become a replica.  Disconnect, so that rlock looks for the new primary
	 * before it sends the next question. */
	fault_set(&fault, FAULT_UNAVAILABLE, 0, "%s: no longer the primary",
	    s->endpoint->display_name);
	server_disconnect(s);
	server_report_failure(s, SERVER_NOT_CONNECTED, &fault);
	return true;
}

/* The search for the server that has the lock has ended.  Send the current request to the address
 * that was found, or report `why` the search has failed. */
static void
server_on_discovered(void *arg, const char *host, int port,
    const struct fault *why)
{
	struct server *s = arg;
	struct fault fault;

	s->discovery = NULL;
	if (why == NULL) {
		ask_at_address(s, host, port, false);
		return;
	}
	fault_set(&fault, why->code, 0, "%s: %s", s->endpoint->display_name,
	    why->text);
	server_report_failure(s, SERVER_NOT_CONNECTED, &fault);
}

/* Start to ask the Sentinels or the cluster which server has the lock.  The current request is sent
 * when the address is known.  Returns -1 and sets s->start_fault if the search cannot start. */
int
server_discover_and_send(struct server *s)
{
	int64_t limit_ms = s->cfg->connect_timeout_ms;

	if (s->discovery == NULL)
		s->discovery = discovery_start(s->loop, s->endpoint,
		    &s->more_hosts,
		    s->endpoint->kind == ENDPOINT_CLUSTER ?
			s->locks->keys.lock :
			NULL,
		    s->endpoint->tls ? &s->cfg->tls : NULL, s->conn_name,
		    limit_ms < DISCOVERY_MAX_MS ? limit_ms : DISCOVERY_MAX_MS,
		    server_on_discovered, s, &s->start_fault);
	return s->discovery == NULL ? -1 : 0;
}
