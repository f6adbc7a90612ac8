/* SPDX-License-Identifier: MIT */
#include "options/options.h"

#include <stdlib.h>
#include <string.h>

#include "util/password.h"
#include "options/check_options.h"
#include "options/command_line.h"
#include "options/complete.h"
#include "options/config_file.h"
#include "options/environment.h"
#include "options/option_table.h"
#include "options/servers.h"
#include "options/shell_check.h"

static int
read_command_line(struct config *cfg, int argc, char **argv, bool *given, struct fault *fault)
{
	if (command_line_read(cfg, argc, argv, given, fault) == -1)
		return -1;

	/* Check now that the options fit the verb.  The variables and the configuration file, which
	 * are read next, may set options that are meant for other verbs. */
	return cfg->verb >= VERB_HELP ? 0 : check_options_for_verb(cfg, given, fault);
}

static int
read_settings(struct config *cfg, bool *given, struct fault *fault)
{
	if (environment_read_options(cfg, given, fault) == -1)
		return -1;
	return config_file_read(cfg, given, fault);
}

int
options_finish(struct config *cfg, struct fault *fault)
{
	if (cfg->verb >= VERB_HELP)
		return 0;
	if (complete_config(cfg, fault) == -1 || check_options(cfg, fault) == -1)
		return -1;
	return servers_read_passwords(cfg, fault);
}

static int
do_all_steps(struct config *cfg, int argc, char **argv, struct fault *fault)
{
	bool given[OPTION_ROWS_MAX] = {};

	if (read_command_line(cfg, argc, argv, given, fault) == -1)
		return -1;

	/* VERB_UNLOCK and the verbs after it in enum config_verb need neither the environment nor
	 * the configuration file.  A mistake in either must not keep a script from ending its
	 * section with --unlock. */
	if (cfg->verb >= VERB_UNLOCK)
		return 0;
	if (read_settings(cfg, given, fault) == -1 || options_finish(cfg, fault) == -1)
		return -1;
	return check_options_require_url(cfg, fault);
}

int
options_read(struct config *cfg, int argc, char **argv, struct fault *fault)
{
	if (do_all_steps(cfg, argc, argv, fault) == 0)
		return 0;

	/* The scan has ended at the error, so any word may still be a URL with its password. */
	for (int i = 1; i < argc; i++)
		password_hide_in_url(argv[i]);

	/* A schedule without quotes causes all kinds of errors, so report the real cause. */
	if (cfg->every_looks_unquoted)
		return shell_check_refuse_unquoted_schedule(fault);
	return -1;
}

/* Reads a copy of the words, because the parser may overwrite them.  Then calls `finish`. */
static int
read_words(struct config *cfg, int count, const char *const *words,
    int (*finish)(struct config *cfg, bool *given, struct fault *fault), struct fault *fault)
{
	bool given[OPTION_ROWS_MAX] = {};
	char **argv = calloc((size_t)count + 1, sizeof(*argv));
	int status = argv == NULL ? fault_set_no_memory(fault) : 0;

	for (int i = 0; status == 0 && i < count; i++)
		if ((argv[i] = config_keep(cfg, span_from_text(words[i]), fault)) == NULL)
			status = -1;
	if (status == 0)
		status = read_command_line(cfg, count, argv, given, fault);
	if (status == 0)
		status = finish(cfg, given, fault);

	cfg->arguments = cfg->command = NULL;
	free(argv);
	return status;
}

static int
finish_without_settings(struct config *cfg, bool *, struct fault *fault)
{
	strcpy(cfg->schedule.zone, "UTC");
	return options_finish(cfg, fault);
}

int
options_check_for_other_host(struct config *cfg, int count, const char *const *words,
    struct fault *fault)
{
	return read_words(cfg, count, words, finish_without_settings, fault);
}

int
options_only_read(struct config *cfg, int count, const char *const *words, struct fault *fault)
{
	return read_words(cfg, count, words, read_settings, fault);
}
