/* SPDX-License-Identifier: MIT */
#include "options/servers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "options/password.h"

#define URL_DEFAULT "redis://127.0.0.1"

bool
servers_use_tls(const struct config *cfg)
{
	bool tls = false;
	int i;

	for (i = 0; i < cfg->server_count; i++)
		tls = tls || config_get_server(cfg, i)->tls;
	return tls;
}

static int
check_tls(const struct config *cfg, struct fault *fault)
{
	if ((cfg->tls.cert == NULL) != (cfg->tls.key == NULL))
		return fault_set_usage(fault,
		    "--tls-cert and --tls-key must be given together");
	if (!servers_use_tls(cfg) &&
	    (cfg->tls.cacert != NULL || cfg->tls.cert != NULL ||
		cfg->tls.insecure))
		return fault_set(fault, FAULT_USAGE, 0,
		    "the --tls options cannot be used with %s (rediss://, sentinels:// and clusters:// use TLS)",
		    cfg->endpoint.display_name);
	return 0;
}

/* Returns an option that was given and needs a server which remembers past runs, or NULL.
 * RLOCK_HISTORY, the default for --history, does not count: it may be set for a whole crontab,
 * including jobs that cannot use it. */
static const char *
find_option_needing_history(const struct config *cfg)
{
	switch (cfg->verb) {
	case VERB_RUNS:
		return "--runs";
	case VERB_OVERDUE:
		return "--overdue";
	case VERB_FORGET:
		return "--forget";
	default:
		return cfg->every_ms > 0 ? "--every" :
		    cfg->history_given	 ? "--history" :
					   NULL;
	}
}

/* Refuses options such as --every and --runs if there is not exactly one server: for local locks,
 * rlock keeps no history of runs, and several servers would each know only some of the runs.  In
 * these cases, RLOCK_HISTORY is ignored. */
static int
limit_history_to_one_server(struct config *cfg, struct fault *fault)
{
	const char *what = find_option_needing_history(cfg);
	bool local = cfg->endpoint.kind == ENDPOINT_LOCAL;

	if (cfg->server_count == 1 && !local)
		return 0;
	cfg->history = 0;
	if (what == NULL)
		return 0;
	if (local)
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s cannot be used with a local: URL (only a server remembers when a job has run)",
		    what);
	return fault_set(fault, FAULT_USAGE, 0,
	    "%s cannot be used with several servers, since none of them knows about all runs (give one URL)",
	    what);
}

/* Several servers are independent of each other: none of them knows which slots,
 * shared locks or fencing tokens another one has granted.  So some options can't
 * be used with them. */
static int
check_several_servers(const struct config *cfg, struct fault *fault)
{
	const char *what = NULL;
	int i, k;

	if (cfg->server_count < 2)
		return 0;
	if (cfg->slots != 0)
		what = cfg->slots < 0 ? "-s" : "-j";
	else if (cfg->fence)
		what = "--fence";
	else if (cfg->replicas > 0 && cfg->verb != VERB_DOCTOR)
		what = "--replicas";
	else if (cfg->once_ms > 0)
		what = "--once";
	else if (cfg->verb == VERB_LIST)
		what = "--list";
	if (what != NULL)
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s cannot be used with several servers, which can grant only exclusive locks (give one URL)",
		    what);
	if (cfg->supersede)
		return fault_set_usage(fault,
		    "--supersede cannot be used with several servers, which have no common queue (give one URL)");
	for (i = 0; i < cfg->server_count; i++) {
		if (endpoint_is_serverless(config_get_server(cfg, i)))
			return fault_set_usage(fault,
			    "a local: URL cannot be combined with other servers");
		/* Require the same database number everywhere, to detect two URLs that lead to one
		 * server: the second request then finds the lock that the first has taken.  With
		 * different databases, that server would vote twice unnoticed. */
		if (config_get_server(cfg, i)->db != cfg->endpoint.db)
			return fault_set(fault, FAULT_UNFIT, 0,
			    "%s and %s name different databases (use the same number for all servers)",
			    cfg->endpoint.display_name,
			    config_get_server(cfg, i)->display_name);
		for (k = 0; k < i; k++)
			if (strcmp(config_get_server(cfg, i)->display_name,
				config_get_server(cfg, k)->display_name) == 0)
				return fault_set(fault, FAULT_USAGE, 0,
				    "%s is given twice (the servers must be independent)",
				    config_get_server(cfg, i)->display_name);
	}
	return 0;
}

/* Refuses options that need a server if the URL is local:, or if
 * --on-unreachable allows the run to go on without a server. */
static int
check_options_needing_server(const struct config *cfg, struct fault *fault)
{
	bool may_lack_server = cfg->on_unreachable == UNREACHABLE_RUN ||
	    cfg->on_unreachable == UNREACHABLE_LOCAL;

	if (cfg->fence && may_lack_server)
		return fault_set_usage(fault,
		    "--fence and --on-unreachable run or local cannot be combined: only a server can issue fencing tokens");
	if (cfg->supersede && may_lack_server)
		return fault_set_usage(fault,
		    "--supersede cannot be combined with --on-unreachable=run or =local: only a server has a queue");
	if (cfg->endpoint.kind != ENDPOINT_LOCAL)
		return 0;
	if (cfg->verb != VERB_RUN && cfg->verb != VERB_STATUS &&
	    cfg->verb != VERB_LIST)
		return fault_set_usage(fault,
		    "a local: URL works only with a command, --status and --list, since no server keeps the lock");
	if (cfg->fence)
		return fault_set_usage(fault,
		    "--fence cannot be used with a local: URL (only a server can issue fencing tokens)");
	if (cfg->supersede)
		return fault_set_usage(fault,
		    "--supersede cannot be used with a local: URL (only a server has a queue)");
	if (cfg->replicas > 0)
		return fault_set_usage(fault,
		    "--replicas cannot be used with a local: URL (there is no server)");
	if (cfg->password_file != NULL)
		return fault_set_usage(fault,
		    "--password-file cannot be used with a local: URL (there is no server)");
	return 0;
}

/* Whether the login needs a password.  With a user name in the URL it always does, though
 * the password may be empty. */
static bool
needs_password(const struct config *cfg, const struct endpoint *ep)
{
	return cfg->password_file != NULL || cfg->env_password != NULL ||
	    ep->user != NULL || ep->sentinel_user != NULL;
}

int
servers_complete_and_check(struct config *cfg, struct fault *fault)
{
	struct endpoint *ep;
	int i;

	if (cfg->server_count == 0) {
		if (endpoint_parse(URL_DEFAULT, config_add_server(cfg, fault),
			fault) == -1)
			return -1;
		cfg->endpoint.is_default = true;
	}
	for (i = 0; i < cfg->server_count; i++) {
		ep = i == 0 ? &cfg->endpoint : &cfg->other_servers[i - 1];
		if (needs_password(cfg, ep) &&
		    password_set_for_server(cfg, ep, fault) == -1)
			return -1;
	}
	if (cfg->server_count == 1)
		*stpncpy(cfg->display_name, cfg->endpoint.display_name,
		    sizeof(cfg->display_name) - 1) = '\0';
	else
		snprintf(cfg->display_name, sizeof(cfg->display_name),
		    "the %d servers", cfg->server_count);
	if (check_tls(cfg, fault) == -1 ||
	    limit_history_to_one_server(cfg, fault) == -1 ||
	    check_several_servers(cfg, fault) == -1)
		return -1;
	return check_options_needing_server(cfg, fault);
}
