/* SPDX-License-Identifier: MIT */
#include "options/operand.h"

#include <limits.h>
#include <string.h>

#include "util/array.h"
#include "util/clean.h"
#include "util/holder_token.h"
#include "util/parse.h"
#include "util/password.h"
#include "url/url_scheme.h"
#include "options/option_table.h"
#include "options/option_value.h"
#include "options/suggestion.h"

int
operand_descriptor_number(const char *word)
{
	return (int)parse_digits(word, strlen(word), 0, INT_MAX);
}

static int
add_pattern(struct config *cfg, struct span pattern, struct fault *fault)
{
	const char *kept = config_keep(cfg, pattern, fault);
	const char **added = kept == NULL ? NULL : ARRAY_APPEND(cfg->patterns, cfg->pattern_count);

	if (added == NULL)
		return fault_set_no_memory(fault);
	*added = kept;
	return 0;
}

static int
store_descriptor(struct config *cfg, const char *operand, struct fault *fault)
{
	if (cfg->section_fd == -1) {
		cfg->section_fd = operand_descriptor_number(operand);
		if (cfg->section_fd != -1)
			return 0;
	}

	fault_set_usage(fault, "unexpected argument '%.100s': --unlock takes one descriptor number",
	    PASSWORD_SAFE(operand));
	if (cfg->section_fd != -1)
		return -1;
	return suggestion_advise_status(cfg,
	    "use --stop, or --release after --acquire, with the --id that this shows", operand,
	    fault);
}

static int
refuse_second_operand(const struct config *cfg, const char *operand, struct fault *fault)
{
	const struct suggestion with_id = { option_name_of_verb(cfg->verb), cfg->key, operand,
		NULL };

	fault_set_usage(fault, "unexpected argument '%.100s': --%s takes one lock",
	    PASSWORD_SAFE(operand), option_name_of_verb(cfg->verb));
	if (!option_verb_takes_id(cfg->verb))
		return -1;
	if (token_is_id(operand))
		return suggestion_advise(cfg, "if that is an ID, type", with_id, fault);
	return suggestion_advise_id(cfg, fault);
}

static int
store_file_of_job(struct config *cfg, const char *operand, struct fault *fault)
{
	if (cfg->crontab != NULL)
		return fault_set_usage(fault,
		    "unexpected argument '%.100s': --run-now takes one job, and at most one file",
		    PASSWORD_SAFE(operand));
	cfg->crontab = config_keep(cfg, clean_line(span_from_text(operand)), fault);
	return cfg->crontab == NULL ? -1 : 0;
}

int
operand_store(struct config *cfg, const char *operand, struct fault *fault)
{
	bool has_pattern = config_takes_patterns(cfg);

	if (cfg->verb == VERB_UNLOCK)
		return store_descriptor(cfg, operand, fault);

	if (cfg->verb == VERB_DOCTOR)
		return fault_set_usage(fault,
		    "unexpected argument '%.100s': --doctor checks the server, not a lock",
		    PASSWORD_SAFE(operand));
	if (cfg->verb == VERB_CRONTAB || cfg->verb == VERB_REGISTER)
		return fault_set_usage(fault, "unexpected argument '%.100s': --%s takes one file",
		    PASSWORD_SAFE(operand), option_name_of_verb(cfg->verb));
	if (cfg->verb == VERB_RUN_NOW && cfg->key_count > 0)
		return store_file_of_job(cfg, operand, fault);
	if (!has_pattern && cfg->key_count > 0)
		return refuse_second_operand(cfg, operand, fault);
	/* As a name, the URL would be printed with its password. */
	if (url_scheme_is_known(operand) && strchr(operand, '@') != NULL)
		return fault_refuse(fault, "write -u before it",
		    "an argument is the URL of a server");

	if (!has_pattern)
		return option_value_set(cfg, option_find_short('k'), "KEY", operand, fault);
	return add_pattern(cfg, clean_line(span_from_text(operand)), fault);
}
