/* SPDX-License-Identifier: MIT */
#include "crontab/cron_job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/text.h"
#include "options/option_table.h"

/* As Debian's cron does, turns \\ into \ and \% into %, and ends the command at any other '%'.  The
 * text after that '%' is the command's input.  Returns whether there is such input. */
static bool
copy_command(char *out, const char *text)
{
	for (; *text != '\0' && *text != '%'; text++) {
		if (text[0] == '\\' && (text[1] == '\\' || text[1] == '%'))
			text++;
		*out++ = *text;
	}
	*out = '\0';
	return *text == '%';
}

/* Returns whether the options have a key and --every. */
static bool
read_options(struct cron_job *job)
{
	const char *const *words = job->call.words;
	bool has_schedule = false;
	int i;

	job->key = NULL;
	job->has_variable = false;
	for (i = 1; words[i] != NULL && strcmp(words[i], "--") != 0; i++) {
		const char *value = NULL;
		const struct option_def *def = option_find_in_word(words[i], &value);

		if (def == NULL)
			break;
		if (def->arg == NULL)
			continue;
		if (value == NULL && (value = words[++i]) == NULL)
			return false;

		if (def->kind == KIND_KEY && job->key == NULL)
			job->key = value;
		has_schedule = has_schedule || def->kind == KIND_SCHEDULE;
		if (def->kind != KIND_SCRIPT && (value[0] == '~' || strpbrk(value, "$`") != NULL))
			job->has_variable = true;
	}

	job->option_words = i;
	return job->key != NULL && has_schedule;
}

static bool
follows_keyword(const struct cron_job *job)
{
	struct span rest = cron_job_get_assignments(job);

	return span_is_one_of(span_until(rest, CRON_BLANKS, &rest), "! time");
}

bool
cron_job_find(struct cron_job *job, char *text, bool has_user)
{
	struct cron_step *call = &job->call;

	job->user = has_user ? cron_line_cut_word(&text) : NULL;
	if (strlen(text) > CRON_COMMAND_MAX)
		return false;
	bool has_input = copy_command(job->command, text);

	for (cron_step_start(call, job->command); cron_step_read(call);)
		if (cron_step_is_program(call->words[0], "rlock") && read_options(job)) {
			job->ends_line = *call->rest.at == '\0' && !has_input &&
			    call->open_blocks == 0 && call->follows != JOINT_PIPE &&
			    !follows_keyword(job);
			return true;
		}
	return false;
}

struct span
cron_job_get_test(const struct cron_job *job)
{
	return (struct span) { job->command, (size_t)(job->call.start - job->command) };
}

struct span
cron_job_get_assignments(const struct cron_job *job)
{
	const char *start = job->call.start + strspn(job->call.start, CRON_BLANKS);

	return (struct span) { start, (size_t)(job->call.sources[0].at - start) };
}

int
cron_job_count_words(const struct cron_job *job)
{
	int count = 0;

	while (job->call.words[count] != NULL)
		count++;
	return count;
}

/* Do these assignments leave the variables as they are, apart from PATH?  That is true of a
 * generated line, whose other assignments only repeat settings of the crontab. */
static bool
keeps_variables(struct span assignments)
{
	char name[CRON_COMMAND_MAX + 1];

	while (assignments.len > 0) {
		struct span word = span_until(assignments, CRON_BLANKS, &assignments);
		assignments = span_skip(assignments, span_count(assignments, CRON_BLANKS));

		snprintf(name, sizeof(name), "%.*s", (int)word.len, word.at);
		char *value = strchr(name, '=');
		if (value == NULL)
			return false;
		*value++ = '\0';

		if (strcmp(name, "PATH") != 0 && !text_is_same(getenv(name), value) &&
		    (value[0] != '$' || strcmp(value + 1, name) != 0))
			return false;
	}
	return true;
}

static bool
test_may_set_variables(const struct cron_job *job)
{
	struct cron_step step;

	for (cron_step_start(&step, job->command);
	    cron_step_read(&step) && step.start < job->call.start;)
		if (span_is_one_of(span_from_text(step.words[0]), ". source eval export unset"))
			return true;
	return false;
}

bool
cron_job_may_change_options(const struct cron_job *job)
{
	return job->has_variable || test_may_set_variables(job) ||
	    !keeps_variables(cron_job_get_assignments(job));
}
