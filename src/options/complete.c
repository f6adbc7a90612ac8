/* SPDX-License-Identifier: MIT */
#include "options/complete.h"

#include <stdio.h>

#include "util/buf.h"
#include "util/password.h"
#include "util/system.h"
#include "options/abilities.h"
#include "options/servers.h"

static int
place_start(struct config *cfg, struct fault *fault)
{
	if (cfg->every_ms > 0 || cfg->schedule.id != 0) {
		cfg->start.at_ms = system_wall_ms();
		/* A scheduler may start a job a little early, so such a start counts for the next
		 * period.  A start by --run-now must not, or its success would make all hosts skip
		 * the next scheduled run. */
		cfg->start.effective_ms =
		    cfg->start.at_ms + (cfg->run_now == RUN_NOW_OFF ? SCHEDULE_EARLY_MS : 0);
	}
	if (cfg->schedule.id == 0)
		return 0;

	struct fault ignored = { .code = FAULT_NONE };
	if (start_time_place(&cfg->start, &cfg->schedule, cfg->grace_ms, &ignored, fault) == -1) {
		fault_prefix(fault, "option --every: '%.100s'", PASSWORD_SAFE(cfg->schedule.text));
		return fault_advise(fault, SCHEDULE_MANUAL);
	}
	if (ignored.code != FAULT_NONE)
		CONFIG_WARN(cfg, "ignoring the %s", FAULT_TEXT(&ignored));
	cfg->every_ms = cfg->start.watched.next_ms - cfg->start.watched.start_ms;
	return 0;
}

/* Three kinds of runs get a longer lease, which survives a longer outage of the server: a job,
 * because by default it is not repeated if it is stopped; a step, because it is part of a longer
 * task; and a command with a long --kill-after, because its cleanup needs time. */
static int64_t
default_ttl_ms(const struct config *cfg)
{
	if (cfg->every_ms > 0 || config_is_step(cfg) || cfg->kill_after_ms > CONFIG_KILL_AFTER_MS)
		return CONFIG_LONG_TTL_MS;
	return CONFIG_TTL_MS;
}

/* Should the job's wait for the lock be limited to its period?  Not with --on-unreachable: rlock
 * would wait just as long for an unreachable server, and so delay the action of that option.  The
 * limit keeps scheduled runs from piling up, so a run with --force, which a person starts, does not
 * need it. */
static bool
needs_default_wait(const struct config *cfg)
{
	bool has_own_limit = cfg->wait_ms != CONFIG_FOREVER || cfg->retries != CONFIG_FOREVER;

	return !has_own_limit && !cfg->force && cfg->on_unreachable == UNREACHABLE_FAIL;
}

static void
set_job_defaults(struct config *cfg)
{
	bool is_duration = cfg->schedule.id == 0;

	cfg->attempts_are_default = cfg->attempts == 0;
	if (cfg->attempts_are_default)
		cfg->attempts = CONFIG_ATTEMPTS;

	/* Wait only until the period ends, because the next scheduled run then takes over. */
	cfg->waits_for_period = needs_default_wait(cfg);
	if (cfg->waits_for_period)
		cfg->wait_ms = is_duration ? cfg->every_ms : cfg->start.next_ms - cfg->start.at_ms;

	cfg->overdue_after_given = cfg->overdue_after_ms != 0;
	if (!cfg->overdue_after_given)
		cfg->overdue_after_ms = is_duration ?
		    2 * cfg->every_ms :
		    cfg->start.watched.after_next_ms - cfg->start.watched.start_ms;
}

void
complete_defaults(struct config *cfg)
{
	cfg->key_without_shard = cfg->key;

	cfg->timeout_given = cfg->connect_timeout_ms != 0 || cfg->command_timeout_ms != 0;
	cfg->nonblock_connect_ms = cfg->connect_timeout_ms;
	if (cfg->connect_timeout_ms == 0)
		cfg->connect_timeout_ms = CONFIG_CONNECT_MS;
	if (cfg->command_timeout_ms == 0)
		cfg->command_timeout_ms = CONFIG_COMMAND_MS;

	if (cfg->ttl_ms == 0 && !config_needs_own_ttl(cfg))
		cfg->ttl_ms = default_ttl_ms(cfg);
	if (cfg->every_ms > 0)
		set_job_defaults(cfg);
}

static int
append_shard(struct config *cfg, struct fault *fault)
{
	char key[CONFIG_KEY_MAX + 16];

	if (cfg->shard == -1)
		return 0;
	snprintf(key, sizeof(key), "%s:%d", cfg->key, cfg->shard);
	cfg->key = config_keep(cfg, span_from_text(key), fault);
	return cfg->key == NULL ? -1 : 0;
}

static int
set_lock_name_for_log(struct config *cfg, struct fault *fault)
{
	[[gnu::cleanup(buf_free)]] struct buf names = {};

	cfg->log.lock_name = cfg->key;
	if (cfg->key_count == 1)
		return 0;

	for (int i = 0; i < cfg->key_count; i++)
		buf_printf(&names, "%s%s", i == 0 ? "" : ", ", config_get_key(cfg, i));
	cfg->log.lock_name = config_keep_buf(cfg, &names, fault);
	return cfg->log.lock_name == NULL ? -1 : 0;
}

static int
set_command_for_shell(struct config *cfg, struct fault *fault)
{
	static char shell[] = CONFIG_SHELL, option[] = "-c";

	if (cfg->verb != VERB_RUN || cfg->shell_command == NULL || cfg->command != NULL)
		return 0;

	cfg->command = cfg->owned_command;
	cfg->command[0] = shell;
	cfg->command[1] = option;
	cfg->command[2] = config_keep(cfg, span_from_text(cfg->shell_command), fault);
	return cfg->command[2] == NULL ? -1 : 0;
}

/* RLOCK_HISTORY may be set for a whole crontab, so ignore it where it cannot work. */
static void
drop_unusable_history(struct config *cfg)
{
	bool can_record = cfg->token == NULL && (abilities_of_config(cfg) & HAS_JOBS) != 0;

	if (cfg->verb != VERB_RUN || (!cfg->history_given && !can_record))
		cfg->history = 0;
}

int
complete_config(struct config *cfg, struct fault *fault)
{
	if (place_start(cfg, fault) == -1)
		return -1;
	complete_defaults(cfg);

	if (config_names_lock(cfg) && cfg->key_count > 0 &&
	    (append_shard(cfg, fault) == -1 || set_lock_name_for_log(cfg, fault) == -1))
		return -1;

	if (set_command_for_shell(cfg, fault) == -1 || servers_complete(cfg, fault) == -1)
		return -1;
	drop_unusable_history(cfg);
	return 0;
}
