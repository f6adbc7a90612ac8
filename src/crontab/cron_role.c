/* SPDX-License-Identifier: MIT */
#include "crontab/cron_role.h"

#include <string.h>

#include "options/shell_check.h"

static enum cron_role
find_role_of_exit(const char *status)
{
	if (status == NULL)
		return ROLE_KEEP;
	if (status[0] == '$' || status[0] == '`')
		return ROLE_CHOICE;
	return strcmp(status, "0") == 0 ? ROLE_SUCCESS : ROLE_FAILURE;
}

enum cron_role
cron_role_find(const struct cron_step *step)
{
	const char *program = step->words[0];
	const struct span name =
	    cron_step_shorten_program(span_from_text(program != NULL ? program : ""));

	/* A step that has only assignments exits with the status of its last command
	 * substitution. */
	if (program == NULL && (cron_step_has_text(step, "$(") || cron_step_has_text(step, "`")))
		return ROLE_WORK;
	if (program == NULL || (span_equals(name, "exec") && step->words[1] == NULL))
		return cron_step_has_text(step, "=$?") ? ROLE_SAVE : ROLE_SETUP;

	if (span_equals(name, "exit"))
		return find_role_of_exit(step->words[1]);
	if (span_equals(name, "false"))
		return ROLE_FAILURE;
	if (span_is_one_of(name, "true :")) /* ": >log" is there to empty the file */
		return step->output == NULL || strcmp(step->output, "/dev/null") == 0 ?
		    ROLE_SUCCESS :
		    ROLE_WORK;
	if (cron_step_is_in(step, CRON_CONDITIONS))
		return span_is_one_of(name, "[ [[ test read") ? ROLE_SETUP : ROLE_WORK;
	if (span_is_one_of(name, "[ [[ test") && cron_step_has_text(step, "$?"))
		return ROLE_KEEP;
	if (*step->rest.at == '|') /* as in ". ./job | logger": in a pipeline, it is not setup */
		return ROLE_WORK;
	return span_is_one_of(name, SHELL_BUILTINS " for setopt sleep") ? ROLE_SETUP : ROLE_WORK;
}
