/* SPDX-License-Identifier: MIT */
#include "crontab/cron_caller.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"
#include "options/options.h"
#include "crontab/cron_environment.h"

static const char *const names[CALLER_VARIABLES] = { [CALLER_URL] = "RLOCK_URL",
	[CALLER_PREFIX] = "RLOCK_PREFIX",
	[CALLER_CONFIG] = "RLOCK_CONFIG" };

void
cron_caller_init(struct cron_caller *caller, const struct config *cfg)
{
	*caller = (struct cron_caller) { .cfg = cfg };
	for (int i = 0; i < CALLER_VARIABLES; i++)
		if (getenv(names[i]) != NULL)
			caller->values[i] = strdup(getenv(names[i]));

	config_init(&caller->settings);
	caller->has_settings = options_only_read(&caller->settings, 2,
				   (const char *[]) { "rlock", "--list" }, &(struct fault) {}) == 0;
}

void
cron_caller_destroy(struct cron_caller *caller)
{
	for (int i = 0; i < CALLER_VARIABLES; i++)
		text_free_secret(caller->values[i]);
	config_free(&caller->settings);
}

/* --- comparing ------------------------------------------------------------ */

static bool
has_server(const struct config *cfg, const struct endpoint *server)
{
	for (int i = 0; i < cfg->server_count; i++)
		if (endpoint_is_same(config_get_server(cfg, i), server))
			return true;
	return false;
}

static bool
has_same_servers(const struct config *a, const struct config *b)
{
	for (int i = 0; i < a->server_count; i++)
		if (!has_server(b, config_get_server(a, i)))
			return false;
	return a->server_count == b->server_count;
}

/* Does the configuration file decide this setting?  A variable would override the file, so neither
 * the caller nor the job may have it. */
static bool
is_left_to_file(const struct cron_caller *caller, enum cron_caller_variable variable)
{
	return caller->values[variable] == NULL && getenv(names[variable]) == NULL;
}

static bool
disagrees(const struct cron_caller *caller, enum cron_caller_variable variable,
    const struct config *job)
{
	const char *value = caller->values[variable];

	if (value == NULL || text_is_same(value, getenv(names[variable])))
		return false;
	if (!caller->has_settings)
		return true;

	bool has_other_server = !has_same_servers(&caller->settings, job);
	bool has_other_prefix = strcmp(caller->settings.prefix, job->prefix) != 0;

	if (variable != CALLER_CONFIG)
		return variable == CALLER_URL ? has_other_server : has_other_prefix;
	return (has_other_server && is_left_to_file(caller, CALLER_URL)) ||
	    (has_other_prefix && is_left_to_file(caller, CALLER_PREFIX));
}

static bool
has_password(const struct config *cfg)
{
	return cfg->env_password != NULL || cfg->password_file != NULL ||
	    cfg->endpoint.password != NULL;
}

/* --- warning -------------------------------------------------------------- */

/* Warns that the caller's variable `name` is ignored.  `place` is the part of the message that
 * names the job's server and prefix, or "". */
static void
warn(const struct cron_caller *caller, const char *name, const char *place)
{
	log_say(&caller->cfg->log, LOG_LEVEL_NORMAL, "warning: %s ignores your %s%s (%s)",
	    caller->cfg->verb == VERB_REGISTER ? "--register" : "--run-now", name, place,
	    getenv(name) != NULL ? "the job has another value" :
				   "if the job needs it, add it to the crontab");
}

/* Is it certain which server and prefix this action uses?  --register takes the options as they are
 * written.  --run-now leaves them to the job's shell, which may expand or set variables. */
static bool
knows_place(const struct cron_caller *caller, const struct cron_job *job)
{
	return caller->cfg->verb == VERB_REGISTER ||
	    (!cron_job_may_change_options(job) && !cron_environment_has_bash_env());
}

static void
warn_about_variables(struct cron_caller *caller, const struct cron_job *job,
    const struct config *settings)
{
	char place[300] = "";

	if (settings->server_count > 0 && knows_place(caller, job))
		snprintf(place, sizeof(place), ", and uses %.150s%s with the prefix '%.80s'",
		    settings->endpoint.display_name,
		    settings->server_count > 1 ? " and others" : "", settings->prefix);

	for (enum cron_caller_variable i = 0; i < CALLER_VARIABLES; i++)
		if (!caller->has_warned[i] && disagrees(caller, i, settings)) {
			caller->has_warned[i] = true;
			warn(caller, names[i], place);
		}

	const char *password_name = caller->settings.env_password_name;
	if (password_name != NULL && !has_password(settings) &&
	    !caller->has_warned_about_password) {
		caller->has_warned_about_password = true;
		log_say(&caller->cfg->log, LOG_LEVEL_NORMAL,
		    "warning: the job has no password, because it does not get your %s (if it needs one, add password-file to /etc/rlock.conf)",
		    password_name);
	}
}

/* If the job's options have a mistake, this prints nothing: --register reports it, or with
 * --run-now, the rlock in the job's line does. */
void
cron_caller_warn(struct cron_caller *caller, const struct cron_job *job)
{
	struct config settings;

	config_init(&settings);
	if (options_only_read(&settings, cron_job_count_words(job), job->call.words,
		&(struct fault) {}) == 0)
		warn_about_variables(caller, job, &settings);
	config_free(&settings);
}
