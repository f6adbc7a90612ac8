/* SPDX-License-Identifier: MIT */
#include "options/check_options.h"

#include <stdio.h>
#include <string.h>

#include "util/buf.h"
#include "util/holder_token.h"
#include "options/mistakes.h"
#include "options/password.h"
#include "options/servers.h"
#include "options/wait_limit.h"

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
refuse_reserved_name(const char *prefix, const char *key, struct fault *fault)
{
	if (is_reserved_name(prefix, key))
		return fault_set_usage(fault,
		    "option -k: the name, with its prefix, must not begin with 'rlock:'");
	return 0;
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
	return refuse_reserved_name(cfg->prefix, key, fault);
}

/* Refuses options that do not work with several -k. */
static int
check_several_keys(const struct config *cfg, struct fault *fault)
{
	if (cfg->verb != VERB_RUN && cfg->verb != VERB_ACQUIRE &&
	    cfg->verb != VERB_RENEW && cfg->verb != VERB_RELEASE)
		return fault_set_usage(fault,
		    "-k can be repeated only with a command, --acquire, --renew and --release");
	if (cfg->slots > 0)
		return fault_set_usage(fault,
		    "-j cannot be combined with more than one -k: each lock would need its own number of slots");
	if (cfg->shard != -1)
		return fault_set_usage(fault,
		    "--shard cannot be combined with more than one -k");
	if (cfg->supersede)
		return fault_set_usage(fault,
		    "--supersede cannot be combined with more than one -k: an older run may be waiting for another of these locks");
	return 0;
}

/* --shard appends a number, so check the name again.  With an empty --prefix, "rlock" is allowed,
 * but "rlock:3" is not. */
static int
apply_and_check_shard(struct config *cfg, struct fault *fault)
{
	char key[CONFIG_KEY_MAX + 16];

	snprintf(key, sizeof(key), "%s:%d", cfg->key, cfg->shard);
	if ((cfg->key = config_keep(cfg, span_from_text(key), fault)) == NULL)
		return -1;
	return refuse_reserved_name(cfg->prefix, cfg->key, fault);
}

static int
set_lock_name_for_log(struct config *cfg, struct fault *fault)
{
	struct buf names = { 0 };
	int i;

	cfg->log.lock_name = cfg->key;
	if (cfg->key_count == 1)
		return 0;
	for (i = 0; i < cfg->key_count; i++)
		buf_printf(&names, "%s%s", i == 0 ? "" : ", ",
		    config_get_key(cfg, i));
	cfg->log.lock_name = names.failed ?
	    NULL :
	    config_keep(cfg, (struct span) { names.data, names.len }, fault);
	buf_free(&names);
	return cfg->log.lock_name == NULL ? fault_set_no_memory(fault) : 0;
}

static int
check_keys(struct config *cfg, struct fault *fault)
{
	int i;

	if (cfg->key_count == 0 && cfg->verb == VERB_RUN)
		return mistake_explain_missing_key(cfg->command, fault);
	if (cfg->key_count == 0)
		return fault_set_usage(fault,
		    "missing KEY, the name of the lock");
	for (i = 0; i < cfg->key_count; i++)
		if (check_key(cfg, config_get_key(cfg, i), fault) == -1)
			return -1;
	return cfg->key_count > 1 ? check_several_keys(cfg, fault) : 0;
}

static int
check_ttl_and_min_hold(const struct config *cfg, struct fault *fault)
{
	if (cfg->ttl_ms == 0)
		return fault_set_advised(fault, FAULT_USAGE,
		    "missing -t DUR, the time after which the lock expires if it is not renewed",
		    "example: -t 15m");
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
	if (wait_limit_is_single_try(cfg, cfg->wait_ms))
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

static int
check_every_and_overdue_after(const struct config *cfg, struct fault *fault)
{
	if (cfg->every_ms == 0) {
		if (cfg->overdue_after_ms > 0)
			return fault_set_usage(fault,
			    "--overdue-after needs --every, which says how often the job runs");
		if (cfg->attempts > 0)
			return fault_set_usage(fault,
			    "--attempts needs --every, which says in which period they count");
		return 0;
	}
	if (cfg->slots != 0)
		return fault_set_usage(fault,
		    "--every cannot be used with -s or -j: two hosts could run the job at the same time");
	if (cfg->once_ms > 0)
		return fault_set_usage(fault,
		    "--every and --once cannot be combined: both skip a job that has succeeded");
	if (cfg->schedule.id == 0 && cfg->overdue_after_ms < cfg->every_ms)
		return fault_set_usage(fault,
		    "--overdue-after is shorter than --every, so the job would be overdue after each run");
	return 0;
}

static int
check_metrics(const struct config *cfg, struct fault *fault)
{
	if (cfg->metrics == NULL)
		return 0;
	if (cfg->verb == VERB_RUN && strcmp(cfg->metrics, "-") == 0)
		return fault_set_advised(fault, FAULT_USAGE,
		    "option --metrics: '-' does not mean standard input or output here",
		    "for a file of that name, write ./-");
	if (cfg->json && cfg->verb == VERB_LIST)
		return fault_set_usage(fault,
		    "--json and --metrics cannot be combined: --list writes one format");
	return 0;
}

/* With several -k, --acquire prints several tokens, with a blank between. */
static bool
is_list_of_tokens(const char *list)
{
	size_t len = strcspn(list, " ");

	return token_is_valid(list, len) && len < TOKEN_MAX &&
	    strcspn(list, " /\t\r\n") == len &&
	    (list[len] == '\0' || is_list_of_tokens(list + len + 1));
}

static int
check_token(const struct config *cfg, struct fault *fault)
{
	char shown[PASSWORD_QUOTE_MAX];

	if (cfg->token == NULL &&
	    (cfg->verb == VERB_RENEW || cfg->verb == VERB_RELEASE))
		return fault_set_usage(fault,
		    "missing --token T, the token that --acquire printed");
	if (cfg->token != NULL && !is_list_of_tokens(cfg->token))
		return fault_set_advised(fault, FAULT_USAGE,
		    "option --token: '%.100s' is not a token",
		    "use the one that --acquire printed",
		    password_safe_quote(cfg->token, shown));
	return 0;
}

/* A run with --token neither takes nor releases the lock. */
static int
check_command_with_token(struct config *cfg, struct fault *fault)
{
	const struct {
		bool given;
		const char *name;
	} rows[] = {
		{ cfg->once_ms > 0, "--once" },
		{ cfg->every_ms > 0, "--every" },
		{ cfg->history_given, "--history" },
		{ cfg->min_hold_ms > 0, "--min-hold" },
		{ cfg->fence, "--fence" },
		{ cfg->supersede, "--supersede" },
		{ cfg->on_lost == ON_LOST_RETAKE, "--on-lost retake" },
		{ cfg->on_unreachable != UNREACHABLE_FAIL, "--on-unreachable" },
		{ cfg->endpoint.kind == ENDPOINT_LOCAL, "a local: URL" },
	};
	size_t i;

	if (cfg->verb != VERB_RUN || cfg->token == NULL)
		return 0;
	cfg->history = 0;
	for (i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (rows[i].given)
			return fault_set(fault, FAULT_USAGE, 0,
			    "--token and %s cannot be combined: the command runs only under the lock that --acquire took",
			    rows[i].name);
	return 0;
}

static int
check_section(const struct config *cfg, struct fault *fault)
{
	if (cfg->verb == VERB_RUN && cfg->section_fd == -1 && cfg->json)
		return fault_set_usage(fault,
		    "option --json cannot be used with a command");
	if (cfg->section_fd == -1)
		return 0;
	if (cfg->once_ms > 0 || cfg->every_ms > 0)
		return fault_set_advised(fault, FAULT_USAGE,
		    "%s cannot be used with a section, which has no exit status",
		    "give rlock a command to run",
		    cfg->once_ms > 0 ? "--once" : "--every");
	if (cfg->on_unreachable == UNREACHABLE_SKIP)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--on-unreachable skip cannot be used with a section: the script would go on without the lock",
		    "rlock exits with 69");
	if (cfg->report != NULL && strcmp(cfg->report, "-") == 0)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--report - cannot be used with a section, which ends after rlock has exited",
		    "name a file, or use --json");
	return 0;
}

static int
set_command_to_run(struct config *cfg, struct fault *fault)
{
	static char shell[] = "/bin/sh", option[] = "-c";
	char shown[PASSWORD_QUOTE_MAX];

	if (cfg->shell_command != NULL && cfg->command != NULL)
		return fault_set(fault, FAULT_USAGE, 0,
		    "-c and a command cannot be combined: unexpected argument '%.100s'",
		    password_safe_quote(cfg->command[0], shown));
	if (cfg->command != NULL)
		return 0;
	if (cfg->shell_command == NULL)
		return fault_set_advised(fault, FAULT_USAGE, "missing COMMAND",
		    "example: rlock -k NAME ./job.sh");
	cfg->command = cfg->owned_command;
	cfg->command[0] = shell;
	cfg->command[1] = option;
	cfg->command[2] =
	    config_keep(cfg, span_from_text(cfg->shell_command), fault);
	return cfg->command[2] == NULL ? -1 : 0;
}

static int
check_tls(const struct config *cfg, struct fault *fault)
{
	if (cfg->tls.key != NULL && cfg->tls.cert == NULL)
		return fault_set_usage(fault, "--tls-key needs --tls-cert");
	if (!config_uses_tls(cfg) &&
	    (cfg->tls.cacert != NULL || cfg->tls.cert != NULL ||
		cfg->tls.insecure))
		return fault_set_advised(fault, FAULT_USAGE,
		    "the --tls options cannot be used with %s",
		    "rediss://, sentinels:// and clusters:// use TLS",
		    cfg->endpoint.display_name);
	return 0;
}

/* If the user gave an option that needs a server which remembers past runs, returns its name,
 * otherwise NULL.  The environment variable RLOCK_HISTORY, the default for --history, does not
 * count: it may be set for a whole crontab, including jobs that cannot use it. */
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
refuse_or_disable_history(struct config *cfg, struct fault *fault)
{
	const char *what = find_option_needing_history(cfg);
	bool local = cfg->endpoint.kind == ENDPOINT_LOCAL;

	if (cfg->server_count == 1 && !local)
		return 0;
	cfg->history = 0;
	if (what == NULL)
		return 0;
	if (local)
		return fault_set_advised(fault, FAULT_USAGE,
		    "%s cannot be used with a local: URL",
		    "only a server remembers when a job has run", what);
	return fault_set_advised(fault, FAULT_USAGE,
	    "%s cannot be used with several servers, since none of them knows about all runs",
	    "give one URL", what);
}

static int
check_retake(const struct config *cfg, struct fault *fault)
{
	const char *what;

	if (cfg->on_lost != ON_LOST_RETAKE)
		return 0;
	if (cfg->fence)
		return fault_set_usage(fault,
		    "--on-lost retake and --fence cannot be combined: the running command could not get a new fencing token");
	if (cfg->slots != 0)
		what = cfg->slots < 0 ? "-s" : "-j";
	else if (cfg->key_count > 1)
		what = "more than one -k";
	else if (cfg->server_count > 1)
		what = "several servers";
	else
		return 0;
	return fault_set(fault, FAULT_USAGE, 0,
	    "--on-lost retake cannot be combined with %s: it takes one exclusive lock again, on one server",
	    what);
}

/* Several servers are independent of each other: none of them knows which slots,
 * shared locks or fencing tokens another one has granted.  So some options can't
 * be used with them.  This also refuses a local: URL among the servers, different database numbers,
 * and a server that is given twice. */
static int
check_several_servers(const struct config *cfg, struct fault *fault)
{
	int i, k;

	if (cfg->server_count < 2)
		return 0;
	if (cfg->slots != 0)
		return fault_set_advised(fault, FAULT_USAGE,
		    "%s cannot be used with several servers, which can grant only exclusive locks",
		    "give one URL", cfg->slots < 0 ? "-s" : "-j");
	if (cfg->fence)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--fence cannot be used with several servers, which have no common counter",
		    "give one URL");
	if (cfg->replicas > 0 && cfg->verb != VERB_DOCTOR)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--replicas cannot be used with several servers, whose majority takes the place of replicas",
		    "give one URL");
	if (cfg->once_ms > 0)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--once cannot be used with several servers, since none of them knows about all runs",
		    "give one URL");
	if (cfg->verb == VERB_LIST)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--list cannot be used with several servers, since none of them knows about all locks",
		    "give one URL");
	if (cfg->supersede)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--supersede cannot be used with several servers, which have no common queue",
		    "give one URL");
	for (i = 0; i < cfg->server_count; i++) {
		if (endpoint_is_serverless(config_get_server(cfg, i)))
			return fault_set_usage(fault,
			    "a local: URL cannot be combined with other servers");
		/* Require the same database number everywhere, to detect two URLs that lead to one
		 * server: the second request then finds the lock that the first has taken.  With
		 * different databases, that server would vote twice unnoticed. */
		if (config_get_server(cfg, i)->db != cfg->endpoint.db)
			return fault_set_advised(fault, FAULT_UNFIT,
			    "%s and %s name different databases",
			    "use the same number for all servers",
			    cfg->endpoint.display_name,
			    config_get_server(cfg, i)->display_name);
		for (k = 0; k < i; k++)
			if (strcmp(config_get_server(cfg, i)->display_name,
				config_get_server(cfg, k)->display_name) == 0)
				return fault_set_advised(fault, FAULT_USAGE,
				    "%s is given twice",
				    "the servers must be independent",
				    config_get_server(cfg, i)->display_name);
	}
	return 0;
}

/* With a local: URL, refuses the options that need a server, and that the earlier checks have let
 * pass.  With --on-unreachable run or local, refuses only --fence and --supersede. */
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
		return fault_set_advised(fault, FAULT_USAGE,
		    "--fence cannot be used with a local: URL",
		    "only a server can issue fencing tokens");
	if (cfg->supersede)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--supersede cannot be used with a local: URL",
		    "only a server has a queue");
	if (cfg->replicas > 0)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--replicas cannot be used with a local: URL",
		    "there is no server");
	if (cfg->password_file != NULL)
		return fault_set_advised(fault, FAULT_USAGE,
		    "--password-file cannot be used with a local: URL",
		    "there is no server");
	return 0;
}

/* Refuses options that cannot be combined, fills in the defaults, and reads the password file. */
int
check_options_and_complete(struct config *cfg, struct fault *fault)
{
	if (cfg->verb >= VERB_HELP)
		return 0;
	config_set_remaining_defaults(cfg);
	if (check_metrics(cfg, fault) == -1)
		return -1;
	if (cfg->verb != VERB_LIST && cfg->verb != VERB_OVERDUE &&
	    cfg->verb != VERB_DOCTOR &&
	    (check_keys(cfg, fault) == -1 ||
		(cfg->shard != -1 && apply_and_check_shard(cfg, fault) == -1) ||
		set_lock_name_for_log(cfg, fault) == -1))
		return -1;
	if (check_ttl_and_min_hold(cfg, fault) == -1 ||
	    check_supersede(cfg, fault) == -1 ||
	    check_metrics(cfg, fault) == -1 || check_token(cfg, fault) == -1 ||
	    check_section(cfg, fault) == -1 ||
	    check_every_and_overdue_after(cfg, fault) == -1)
		return -1;
	if (cfg->verb == VERB_RUN && set_command_to_run(cfg, fault) == -1)
		return -1;
	if (servers_complete(cfg, fault) == -1 || check_tls(cfg, fault) == -1 ||
	    refuse_or_disable_history(cfg, fault) == -1 ||
	    check_command_with_token(cfg, fault) == -1 ||
	    check_retake(cfg, fault) == -1 ||
	    check_several_servers(cfg, fault) == -1)
		return -1;
	return check_options_needing_server(cfg, fault);
}

void
check_options_warn_if_unsafe(const struct config *cfg)
{
	const struct buf *w = &cfg->warnings;
	size_t at;

	if (cfg->verb >= VERB_HELP)
		return;
	for (at = 0; at < w->len && !w->failed; at += strlen(w->data + at) + 1)
		log_say(&cfg->log, LOG_LEVEL_NORMAL, "%s", w->data + at);
	log_say(&cfg->log, LOG_LEVEL_VERBOSE, "using %s (%s%s)",
	    cfg->display_name, cfg->endpoint.is_default ? "" : "from ",
	    cfg->url_source);
	if (cfg->other_servers_file != NULL &&
	    cfg->endpoint.kind != ENDPOINT_LOCAL)
		log_say(&cfg->log, LOG_LEVEL_VERBOSE,
		    "the password and TLS settings of %s are not used, since they belong to another URL",
		    cfg->other_servers_file);
	if (cfg->tls.insecure && config_uses_tls(cfg))
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "%s: the certificate is not checked, so anybody could impersonate the server (%s)",
		    cfg->display_name,
		    cfg->endpoint.url_tls.verify == VERIFY_NO ?
			"a parameter of the URL, such as ssl_cert_reqs=none" :
			"--tls-insecure");
	/* --doctor reports this among its findings. */
	if (cfg->server_count == 2 && cfg->verb != VERB_DOCTOR)
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "two servers are no safer than one, because both are needed (use three)");
}
