/* SPDX-License-Identifier: MIT */
/*
 * probe_sentinels: asks each sentinel in the URL which server is the primary, to see whether
 * they all name the same one.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "doctor/probe_parts.h"

/* What one sentinel says. */
struct sentinel_view {
	/* the primary as "ADDRESS PORT", or "" if the sentinel names none */
	char primary[160];
	int quorum;   /* how many sentinels must agree before a failover */
	int others;   /* how many other sentinels this sentinel knows */
	int replicas; /* how many replicas are up */
};

/* Stores the answer to SENTINEL MASTER, which describes the primary, in the view. */
static int
sentinel_on_primary_reply(void *arg, const struct answer *answer,
    struct fault *fault)
{
	const struct reply *reply = answer->reply;
	struct sentinel_view *view = arg;
	size_t ip_len, port_len;
	const char *ip = reply_text(reply_value_by_name(reply, "ip"), &ip_len);
	const char *port =
	    reply_text(reply_value_by_name(reply, "port"), &port_len);

	(void)fault;
	if (ip == NULL || port == NULL)
		return 0; /* the sentinel has not named a primary */
	snprintf(view->primary, sizeof(view->primary), "%.*s %.*s", (int)ip_len,
	    ip, (int)port_len, port);
	view->quorum = (int)reply_int(reply_value_by_name(reply, "quorum"), 0);
	view->others =
	    (int)reply_int(reply_value_by_name(reply, "num-other-sentinels"),
		0);
	return 0;
}

/* Counts the replicas that are up, according to the answer to SENTINEL REPLICAS. */
static int
sentinel_on_replicas_reply(void *arg, const struct answer *answer,
    struct fault *fault)
{
	const struct reply *reply = answer->reply;
	struct sentinel_view *view = arg;
	const char *flags;
	size_t i, len;

	(void)fault;
	for (i = 0; i < reply_count(reply); i++) {
		flags =
		    reply_text(reply_value_by_name(reply_at(reply, i), "flags"),
			&len);
		view->replicas += flags != NULL &&
		    strstr(flags, "down") == NULL &&
		    strstr(flags, "disconnected") == NULL;
	}
	return 0;
}

/* Asks sentinel number i of the URL about the primary and its replicas, and fills in *view.
 * Returns -1 if the sentinel does not answer. */
static int
ask_sentinel(const struct config *cfg, int i, struct sentinel_view *view,
    int *signal)
{
	const struct endpoint *ep = &cfg->endpoint;
	const char *master[] = { "SENTINEL", "MASTER", ep->name, NULL };
	const char *replicas[] = { "SENTINEL", "REPLICAS", ep->name, NULL };
	struct probe x = { .cfg = *cfg, .signal = signal };
	struct endpoint *to = &x.cfg.endpoint;
	struct fault fault;
	int status;

	memset(view, 0, sizeof(*view));
	to->kind = ENDPOINT_TCP;
	to->host = ep->hosts[i].host;
	to->port = ep->hosts[i].port;
	to->user = ep->sentinel_user;
	to->password = ep->sentinel_password;
	to->password_file = NULL;
	to->db = 0;
	status = client_init(&x.client, &x.cfg, NULL, NULL, &fault);
	if (status == 0)
		status = probe_ask_server(&x, master, sentinel_on_primary_reply,
		    view, &fault);
	if (status == 0)
		status = probe_ask_server(&x, replicas,
		    sentinel_on_replicas_reply, view, &fault);
	client_destroy(&x.client);
	return status;
}

/* Asks all sentinels in the URL, checks their answers, and appends the results for --doctor to
 * `out`.  If a signal arrives that ends rlock, this sets *signal and asks no further sentinel. */
void
probe_sentinels(const struct config *cfg, struct findings *out, int *signal)
{
	struct facts_sentinels facts = { .given = cfg->endpoint.host_count };
	struct sentinel_view first = { .primary = "" }, view;
	int i;

	for (i = 0; i < facts.given && *signal == 0; i++) {
		if (ask_sentinel(cfg, i, &view, signal) == -1)
			continue;
		facts.reached++;
		if (view.primary[0] == '\0')
			continue;
		if (facts.agree == 0)
			first = view;
		facts.agree += strcmp(view.primary, first.primary) == 0;
	}
	facts.known = first.others + 1;
	facts.quorum = first.quorum;
	facts.replicas = first.replicas;
	check_sentinels(&facts, out);
}
