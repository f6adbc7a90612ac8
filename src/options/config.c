/* SPDX-License-Identifier: MIT */
/*
 * config: the defaults, and the checks for options that exclude or need each
 * other.  After config_check has returned 0, every field is set and valid.
 */
#include "options/config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/parse.h"
#include "util/text.h"
#include "util/holder_token.h"
#include "options/servers.h"

#define RESERVED_PREFIX "rlock:"

static int
set_usage_fault(struct fault *fault, const char *text)
{
	return fault_set(fault, FAULT_USAGE, 0, "%s", text);
}

void
config_init(struct config *cfg)
{
	memset(cfg, 0, sizeof(*cfg));
	cfg->verb = VERB_RUN;
	cfg->prefix = "lock:";
	cfg->note = "";
	cfg->shard = -1;
	cfg->wait_ms = CONFIG_FOREVER;
	cfg->retries = CONFIG_FOREVER;
	cfg->retry_delay_ms = 100;
	cfg->retry_max_ms = 1000;
	cfg->conflict_status = 75;
	cfg->on_lost = ON_LOST_KILL;
	cfg->on_unreachable = UNREACHABLE_FAIL;
	cfg->signal = SIGTERM;
	cfg->kill_after_ms = 5 * 1000;
	cfg->command_timeout_ms = 2 * 1000;
}

/* Whether prefix and key together begin with RESERVED_PREFIX.  rlock uses such names on the server
 * for other data than locks, such as queues. */
static bool
is_reserved(const char *prefix, const char *key)
{
	size_t len = sizeof(RESERVED_PREFIX) - 1, n = strlen(prefix);

	if (n >= len)
		return strncmp(prefix, RESERVED_PREFIX, len) == 0;
	return strncmp(prefix, RESERVED_PREFIX, n) == 0 &&
	    strncmp(key, &RESERVED_PREFIX[n], len - n) == 0;
}

int
config_add_key(struct config *cfg, const char *key)
{
	if (cfg->key_count == CONFIG_KEYS_MAX)
		return -1;
	if (cfg->key_count++ == 0)
		cfg->key = key;
	else
		cfg->more_keys[cfg->key_count - 2] = key;
	return 0;
}

static const char *
get_key(const struct config *cfg, int i)
{
	return i == 0 ? cfg->key : cfg->more_keys[i - 1];
}

static int
check_key(const struct config *cfg, const char *key, struct fault *fault)
{
	size_t len = strlen(key);

	if (len == 0)
		return set_usage_fault(fault,
		    "option -k: the name of the lock is empty");
	if (len > CONFIG_KEY_MAX)
		return fault_set(fault, FAULT_USAGE, 0,
		    "option -k: the name of the lock is %zu bytes long; at most %d are allowed",
		    len, CONFIG_KEY_MAX);
	if (is_reserved(cfg->prefix, key))
		return set_usage_fault(fault,
		    "option -k: the name, with its prefix, must not begin with 'rlock:'");
	return 0;
}

/* Refuses options that do not work with several -k. */
static int
check_several_keys(const struct config *cfg, struct fault *fault)
{
	int i, k;

	if (cfg->verb != VERB_RUN)
		return set_usage_fault(fault,
		    "-k can be repeated only if there is a command to run");
	if (cfg->slots > 0)
		return set_usage_fault(fault,
		    "-j cannot be combined with more than one -k: each lock would need its own number of slots");
	if (cfg->shard_arg != NULL)
		return set_usage_fault(fault,
		    "--shard cannot be combined with more than one -k");
	if (cfg->supersede)
		return set_usage_fault(fault,
		    "--supersede cannot be combined with more than one -k: an older run may be waiting for another of these locks");
	for (i = 0; i < cfg->key_count; i++)
		for (k = 0; k < i; k++)
			if (strcmp(get_key(cfg, i), get_key(cfg, k)) == 0)
				return fault_set(fault, FAULT_USAGE, 0,
				    "option -k: '%.200s' is given twice",
				    get_key(cfg, i));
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
		cap += strlen(get_key(cfg, i)) + 2;
	if ((cfg->owned_key_names = calloc(cap, 1)) == NULL)
		return fault_set(fault, FAULT_SYSTEM, 0, "out of memory");
	for (i = 0; i < cfg->key_count; i++) {
		strcat(cfg->owned_key_names, i == 0 ? "" : ", ");
		strcat(cfg->owned_key_names, get_key(cfg, i));
	}
	cfg->key_names = cfg->owned_key_names;
	return 0;
}

static int
check_keys(struct config *cfg, struct fault *fault)
{
	int i;

	if (cfg->key_count == 0)
		return set_usage_fault(fault,
		    cfg->verb != VERB_RUN ?
			"missing KEY, the name of the lock" :
			"missing -k KEY, the name of the lock (example: rlock -k NAME ./job.sh)");
	for (i = 0; i < cfg->key_count; i++)
		if (check_key(cfg, get_key(cfg, i), fault) == -1)
			return -1;
	return cfg->key_count > 1 ? check_several_keys(cfg, fault) : 0;
}

void
config_copy_for_lock(const struct config *cfg, int i, struct config *copy,
    bool *is_first_key)
{
	int key, other, smaller;

	/* Find the key that has i others before it in the byte order. */
	for (key = 0; key < cfg->key_count; key++) {
		smaller = 0;
		for (other = 0; other < cfg->key_count; other++)
			smaller +=
			    strcmp(get_key(cfg, other), get_key(cfg, key)) < 0;
		if (smaller == i)
			break;
	}
	*copy = *cfg;
	copy->key = get_key(cfg, key);
	*is_first_key = key == 0;
	if (*is_first_key)
		return;
	copy->once_ms = copy->min_hold_ms = copy->every_ms = 0;
	copy->history = 0;
	copy->fence = 0;
}

/* --shard ID/N: chooses one of N locks by the checksum of ID, and appends its
 * number to the key.  ID may contain a '/'; N follows the last one. */
static int
append_shard_number(struct config *cfg, struct fault *fault)
{
	const char *id = cfg->shard_arg, *slash, *why = "has no '/'";
	int64_t count;
	size_t cap;

	cfg->key_without_shard = cfg->key;
	if (id == NULL)
		return 0;
	slash = strrchr(id, '/');
	if (slash == NULL ||
	    parse_count(slash + 1, 1, CONFIG_SHARDS_MAX, &count, &why) == -1)
		return fault_set(fault, FAULT_USAGE, 0,
		    "option --shard: '%.200s' %s (write ID/N, with N from 1 to %d)",
		    id, why, CONFIG_SHARDS_MAX);
	cfg->shard =
	    (int)(text_crc32(id, (size_t)(slash - id)) % (uint32_t)count);
	cap = strlen(cfg->key) + 16;
	if ((cfg->owned_key = malloc(cap)) == NULL)
		return fault_set(fault, FAULT_SYSTEM, 0, "out of memory");
	snprintf(cfg->owned_key, cap, "%s:%d", cfg->key, cfg->shard);
	cfg->key = cfg->owned_key;
	return 0;
}

static int
check_lease(struct config *cfg, struct fault *fault)
{
	if (cfg->ttl_ms == 0 &&
	    (cfg->verb == VERB_ACQUIRE || cfg->verb == VERB_RENEW))
		return set_usage_fault(fault,
		    "missing -t DUR, the time after which the lock expires if it is not renewed (example: -t 15m)");
	if (cfg->ttl_ms == 0)
		cfg->ttl_ms = CONFIG_TTL_MS;
	if (cfg->slots < 0 && cfg->min_hold_ms > 0)
		return set_usage_fault(fault,
		    "-s and --min-hold cannot be combined: a shared lock does not keep other readers out");
	return 0;
}

/* With --supersede, the newest run takes the place of all waiters.  Refuses options with which
 * the newest run might not run at all. */
static int
check_supersede(const struct config *cfg, struct fault *fault)
{
	if (!cfg->supersede)
		return 0;
	if (config_wait_limit_ms(cfg) == 0)
		return set_usage_fault(fault,
		    "-n and --supersede cannot be combined: a run that does not wait cannot take the place of the waiters");
	if (cfg->slots < 0)
		return set_usage_fault(fault,
		    "-s and --supersede cannot be combined: a new reader does not make the others superfluous");
	if (cfg->every_ms > 0)
		return set_usage_fault(fault,
		    "--every and --supersede cannot be combined: the newest run would be skipped if an earlier one succeeded");
	if (cfg->once_ms > 0)
		return set_usage_fault(fault,
		    "--once and --supersede cannot be combined: the newest run would be skipped if an earlier one succeeded");
	return 0;
}

static int
check_every_options(struct config *cfg, struct fault *fault)
{
	if (cfg->verb != VERB_RUN)
		cfg->history = 0; /* ignore RLOCK_HISTORY: no command runs */
	if (cfg->every_ms == 0) {
		if (cfg->overdue_after_ms > 0)
			return set_usage_fault(fault,
			    "--overdue-after needs --every, which says how often the job runs");
		return 0;
	}
	if (cfg->slots != 0)
		return set_usage_fault(fault,
		    "--every cannot be used with -s or -j: two hosts could run the job at the same time");
	if (cfg->once_ms > 0)
		return set_usage_fault(fault,
		    "--every and --once cannot be combined: both skip a job that has succeeded");
	if (cfg->overdue_after_ms == 0)
		cfg->overdue_after_ms = 2 * cfg->every_ms;
	if (cfg->overdue_after_ms < cfg->every_ms)
		return set_usage_fault(fault,
		    "--overdue-after is shorter than --every, so the job would be overdue after each run");
	return 0;
}

static int
check_token(const struct config *cfg, struct fault *fault)
{
	if (cfg->verb != VERB_RENEW && cfg->verb != VERB_RELEASE)
		return 0;
	if (cfg->token == NULL)
		return set_usage_fault(fault,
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
check_command(struct config *cfg, struct fault *fault)
{
	static char shell[] = "/bin/sh", option[] = "-c";

	if (cfg->shell_command != NULL && cfg->command != NULL)
		return fault_set(fault, FAULT_USAGE, 0,
		    "-c and a command cannot be combined: unexpected argument '%.100s'",
		    cfg->command[0]);
	if (cfg->shell_command == NULL && cfg->command == NULL)
		return set_usage_fault(fault,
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
config_check(struct config *cfg, struct fault *fault)
{
	if (cfg->verb >= VERB_HELP)
		return 0;
	cfg->nonblock_connect_ms = cfg->connect_timeout_ms;
	if (cfg->connect_timeout_ms == 0)
		cfg->connect_timeout_ms = CONFIG_CONNECT_MS;
	if (cfg->verb != VERB_LIST && cfg->verb != VERB_OVERDUE &&
	    cfg->verb != VERB_DOCTOR &&
	    (check_keys(cfg, fault) == -1 ||
		append_shard_number(cfg, fault) == -1 ||
		join_key_names(cfg, fault) == -1))
		return -1;
	if (check_lease(cfg, fault) == -1 ||
	    check_supersede(cfg, fault) == -1 ||
	    check_token(cfg, fault) == -1 ||
	    check_every_options(cfg, fault) == -1)
		return -1;
	if (cfg->verb == VERB_RUN && check_command(cfg, fault) == -1)
		return -1;
	return servers_complete_and_check(cfg, fault);
}

int
config_copy_for_unreachable(const struct config *cfg, struct config *copy,
    struct fault *fault)
{
	*copy = *cfg;
	copy->replicas = 0;
	copy->server_count = 1;
	copy->every_ms = copy->overdue_after_ms = copy->history = 0;
	if (endpoint_parse("local:", &copy->endpoint, fault) == -1)
		return -1;
	if (cfg->on_unreachable == UNREACHABLE_RUN)
		copy->endpoint.kind = ENDPOINT_NONE;
	return 0;
}

const struct endpoint *
config_get_server(const struct config *cfg, int i)
{
	return i == 0 ? &cfg->endpoint : &cfg->other_servers[i - 1];
}

struct endpoint *
config_add_server(struct config *cfg, struct fault *fault)
{
	int i = cfg->server_count;

	if (i == CONFIG_SERVERS_MAX) {
		fault_set(fault, FAULT_USAGE, 0, "more than %d servers",
		    CONFIG_SERVERS_MAX);
		return NULL;
	}
	if (i == 1)
		cfg->other_servers =
		    calloc(CONFIG_SERVERS_MAX - 1, sizeof(*cfg->other_servers));
	if (i > 0 && cfg->other_servers == NULL) {
		fault_set(fault, FAULT_SYSTEM, 0, "out of memory");
		return NULL;
	}
	cfg->server_count++;
	return i == 0 ? &cfg->endpoint : &cfg->other_servers[i - 1];
}

void
config_free(struct config *cfg)
{
	int i;

	endpoint_free(&cfg->endpoint);
	for (i = 1; i < cfg->server_count; i++)
		endpoint_free(&cfg->other_servers[i - 1]);
	free(cfg->other_servers);
	cfg->other_servers = NULL;
	cfg->server_count = 0;
	if (cfg->command == cfg->owned_command)
		cfg->command = NULL;
	free(cfg->owned_key);
	cfg->owned_key = NULL;
	free(cfg->owned_key_names);
	cfg->owned_key_names = NULL;
	free(cfg->owned_command[2]);
	cfg->owned_command[2] = NULL;
}

/* Returns the sum of the pauses between the retries of -r.  Each pause is twice
 * as long as the one before, up to retry_max_ms. */
static int64_t
total_retry_pause_ms(const struct config *cfg)
{
	int64_t left = cfg->retries, pause = cfg->retry_delay_ms, sum = 0;
	int64_t rest;

	for (; left > 0 && pause < cfg->retry_max_ms; left--) {
		if (__builtin_add_overflow(sum, pause, &sum))
			return INT64_MAX;
		pause *= 2;
	}
	if (__builtin_mul_overflow(left, cfg->retry_max_ms, &rest) ||
	    __builtin_add_overflow(sum, rest, &sum))
		return INT64_MAX;
	return sum;
}

int64_t
config_wait_limit_ms(const struct config *cfg)
{
	int64_t limit;

	if (cfg->retries == CONFIG_FOREVER)
		return cfg->wait_ms;
	limit = total_retry_pause_ms(cfg);
	if (cfg->wait_ms != CONFIG_FOREVER && cfg->wait_ms < limit)
		return cfg->wait_ms;
	return limit;
}

int64_t
config_kill_delay_ms(const struct config *cfg)
{
	return cfg->on_lost == ON_LOST_PAUSE ? cfg->ttl_ms : cfg->kill_after_ms;
}
