/* SPDX-License-Identifier: MIT */
#include "options/check_options.h"

#include <stdlib.h>
#include <string.h>

#include "util/holder_token.h"
#include "options/servers.h"
#include "options/shard.h"

#define RESERVED_PREFIX "rlock:"

/* Whether prefix and key together begin with RESERVED_PREFIX.  rlock uses such names on the
 * server for its other data, such as queues. */
static bool
is_reserved_name(const char *prefix, const char *key)
{
	size_t len = sizeof(RESERVED_PREFIX) - 1, n = strlen(prefix);

	if (n >= len)
		return strncmp(prefix, RESERVED_PREFIX, len) == 0;
	return strncmp(prefix, RESERVED_PREFIX, n) == 0 &&
	    strncmp(key, &RESERVED_PREFIX[n], len - n) == 0;
}

static int
check_key(const struct config *cfg, const char *key, struct fault *fault)
{
	size_t len = strlen(key);

	if (len == 0)
		return fault_set_usage(fault,
		    "option -k: the name of the lock is empty");
	if (len > CONFIG_KEY_MAX)
		return fault_set(fault, FAULT_USAGE, 0,
		    "option -k: the name of the lock is %zu bytes long; at most %d are allowed",
		    len, CONFIG_KEY_MAX);
	if (is_reserved_name(cfg->prefix, key))
		return fault_set_usage(fault,
		    "option -k: the name, with its prefix, must not begin with 'rlock:'");
	return 0;
}

/* Refuses options that do not work with several -k, and names that are given twice. */
static int
check_several_keys(const struct config *cfg, struct fault *fault)
{
	int i, k;

	if (cfg->verb != VERB_RUN)
		return fault_set_usage(fault,
		    "-k can be repeated only if there is a command to run");
	if (cfg->slots > 0)
		return fault_set_usage(fault,
		    "-j cannot be combined with more than one -k: each lock would need its own number of slots");
	if (cfg->shard_arg != NULL)
		return fault_set_usage(fault,
		    "--shard cannot be combined with more than one -k");
	if (cfg->supersede)
		return fault_set_usage(fault,
		    "--supersede cannot be combined with more than one -k: an older run may be waiting for another of these locks");
	for (i = 0; i < cfg->key_count; i++)
		for (k = 0; k < i; k++)
			if (strcmp(config_get_key(cfg, i),
				config_get_key(cfg, k)) == 0)
				return fault_set(fault, FAULT_USAGE, 0,
				    "option -k: '%.200s' is given twice",
				    config_get_key(cfg, i));
	return 0;
}

static int
join_key_names(struct config *cfg, struct fault *fault)
{
	size_t cap = 1;
	int i;

	cfg->key_names = cfg->key;
	if (cfg->key_count == 1)
		return 0;
	for (i = 0; i < cfg->key_count; i++)
		cap += strlen(config_get_key(cfg, i)) + 2;
	if ((cfg->owned_key_names = calloc(cap, 1)) == NULL)
		return fault_set(fault, FAULT_SYSTEM, 0, "out of memory");
	for (i = 0; i < cfg->key_count; i++) {
		strcat(cfg->owned_key_names, i == 0 ? "" : ", ");
		strcat(cfg->owned_key_names, config_get_key(cfg, i));
	}
	cfg->key_names = cfg->owned_key_names;
	return 0;
}

static int
check_keys(struct config *cfg, struct fault *fault)
{
	int i;

	if (cfg->key_count == 0)
		return fault_set_usage(fault,
		    cfg->verb != VERB_RUN ?
			"missing KEY, the name of the lock" :
			"missing -k KEY, the name of the lock (example: rlock -k NAME ./job.sh)");
	for (i = 0; i < cfg->key_count; i++)
		if (check_key(cfg, config_get_key(cfg, i), fault) == -1)
			return -1;
	return cfg->key_count > 1 ? check_several_keys(cfg, fault) : 0;
}

/* Checks -t and --min-hold, and sets the default of -t. */
static int
check_ttl_and_min_hold(struct config *cfg, struct fault *fault)
{
	if (cfg->ttl_ms == 0 &&
	    (cfg->verb == VERB_ACQUIRE || cfg->verb == VERB_RENEW))
		return fault_set_usage(fault,
		    "missing -t DUR, the time after which the lock expires if it is not renewed (example: -t 15m)");
	if (cfg->ttl_ms == 0)
		cfg->ttl_ms = CONFIG_TTL_MS;
	if (cfg->slots < 0 && cfg->min_hold_ms > 0)
		return fault_set_usage(fault,
		    "-s and --min-hold cannot be combined: a shared lock does not keep other readers out");
	return 0;
}

/* With --supersede, the newest run takes the place of all waiters.  Refuses options that contradict
 * this, for example because the newest run might then not run at all. */
static int
check_supersede(const struct config *cfg, struct fault *fault)
{
	if (!cfg->supersede)
		return 0;
	if (config_wait_limit_ms(cfg) == 0)
		return fault_set_usage(fault,
		    "-n and --supersede cannot be combined: a run that does not wait cannot take the place of the waiters");
	if (cfg->slots < 0)
		return fault_set_usage(fault,
		    "-s and --supersede cannot be combined: a new reader does not make the others superfluous");
	if (cfg->every_ms > 0)
		return fault_set_usage(fault,
		    "--every and --supersede cannot be combined: the newest run would be skipped if an earlier one succeeded");
	if (cfg->once_ms > 0)
		return fault_set_usage(fault,
		    "--once and --supersede cannot be combined: the newest run would be skipped if an earlier one succeeded");
	return 0;
}

/* Checks --every and --overdue-after, and sets the default of --overdue-after. */
static int
check_every_options(struct config *cfg, struct fault *fault)
{
	if (cfg->verb != VERB_RUN)
		cfg->history = 0; /* ignore RLOCK_HISTORY: no command runs */
	if (cfg->every_ms == 0) {
		if (cfg->overdue_after_ms > 0)
			return fault_set_usage(fault,
			    "--overdue-after needs --every, which says how often the job runs");
		return 0;
	}
	if (cfg->slots != 0)
		return fault_set_usage(fault,
		    "--every cannot be used with -s or -j: two hosts could run the job at the same time");
	if (cfg->once_ms > 0)
		return fault_set_usage(fault,
		    "--every and --once cannot be combined: both skip a job that has succeeded");
	if (cfg->overdue_after_ms == 0)
		cfg->overdue_after_ms = 2 * cfg->every_ms;
	if (cfg->overdue_after_ms < cfg->every_ms)
		return fault_set_usage(fault,
		    "--overdue-after is shorter than --every, so the job would be overdue after each run");
	return 0;
}

static int
check_token(const struct config *cfg, struct fault *fault)
{
	if (cfg->verb != VERB_RENEW && cfg->verb != VERB_RELEASE)
		return 0;
	if (cfg->token == NULL)
		return fault_set_usage(fault,
		    "missing --token T, the token that --acquire printed");
	if (!token_is_valid(cfg->token, strlen(cfg->token)) ||
	    strlen(cfg->token) >= TOKEN_MAX ||
	    cfg->token[strcspn(cfg->token, " /\t\r\n")] != '\0')
		return fault_set(fault, FAULT_USAGE, 0,
		    "option --token: '%.100s' is not a token (use the one that --acquire printed)",
		    cfg->token);
	return 0;
}

static int
set_command_to_run(struct config *cfg, struct fault *fault)
{
	static char shell[] = "/bin/sh", option[] = "-c";

	if (cfg->shell_command != NULL && cfg->command != NULL)
		return fault_set(fault, FAULT_USAGE, 0,
		    "-c and a command cannot be combined: unexpected argument '%.100s'",
		    cfg->command[0]);
	if (cfg->shell_command == NULL && cfg->command == NULL)
		return fault_set_usage(fault,
		    "missing COMMAND (example: rlock -k NAME ./job.sh)");
	if (cfg->shell_command == NULL)
		return 0;
	cfg->owned_command[0] = shell;
	cfg->owned_command[1] = option;
	cfg->owned_command[2] = strdup(cfg->shell_command);
	cfg->owned_command[3] = NULL;
	if (cfg->owned_command[2] == NULL)
		return fault_set(fault, FAULT_SYSTEM, 0, "out of memory");
	cfg->command = cfg->owned_command;
	return 0;
}

int
check_options_and_complete(struct config *cfg, struct fault *fault)
{
	if (cfg->verb >= VERB_HELP)
		return 0;
	cfg->nonblock_connect_ms = cfg->connect_timeout_ms;
	if (cfg->connect_timeout_ms == 0)
		cfg->connect_timeout_ms = CONFIG_CONNECT_MS;
	cfg->key_without_shard = cfg->key;
	if (cfg->verb != VERB_LIST && cfg->verb != VERB_OVERDUE &&
	    cfg->verb != VERB_DOCTOR &&
	    (check_keys(cfg, fault) == -1 ||
		(cfg->shard_arg != NULL &&
		    shard_append_number(cfg, fault) == -1) ||
		join_key_names(cfg, fault) == -1))
		return -1;
	if (check_ttl_and_min_hold(cfg, fault) == -1 ||
	    check_supersede(cfg, fault) == -1 ||
	    check_token(cfg, fault) == -1 ||
	    check_every_options(cfg, fault) == -1)
		return -1;
	if (cfg->verb == VERB_RUN && set_command_to_run(cfg, fault) == -1)
		return -1;
	return servers_complete_and_check(cfg, fault);
}
