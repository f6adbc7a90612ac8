/* SPDX-License-Identifier: MIT */
#include "crontab/cron_status_flaw.h"

#include <string.h>

#include "util/text.h"
#include "crontab/cron_step.h"

#define GREPS "grep egrep fgrep"
#define HIDES "the job would count as a success even if "
#define IN_BACKGROUND \
	"the step before '&' would run without the lock, and its failure would not count"

/* The message for each flaw.  If `advice` relies on a final exit, it does not work between brackets
 * or in a pipeline, and `advice_if_enclosed` replaces it there. */
static const struct {
	const char *cause, *advice, *advice_if_enclosed;
} messages[STATUS_FLAWS] = {
	[FLAW_AMPERSAND_IN_WORD] = { IN_BACKGROUND,
	    "if the '&' belongs to an argument, such as a URL, put that in quotes", NULL },
	[FLAW_AMPERSAND] = { IN_BACKGROUND,
	    "run the steps in turn, with &&, or move them into a script that waits for each",
	    NULL },
	[FLAW_BASH_REDIRECTION] = { "sh can take '&>' for '&', and run the step without the lock",
	    "write '>FILE 2>&1'", NULL },
	[FLAW_PIPEFAIL_IN_SH] = { "sh may lack pipefail, and would then fail before the job starts",
	    "set SHELL=/bin/bash above this line", NULL },
	[FLAW_DOUBLE_QUOTES] = { "the outer shell would replace the '$' of the status",
	    "put the -c string in single quotes", NULL },
	[FLAW_EARLY_EXIT] = { "a host that takes the early 'exit' would record a success without running the job",
	    "if its test picks the host, move the test and the exit before the mark; if the job has failed there, write exit 1; if it is done, move the command into a script",
	    NULL },
	[FLAW_CONDITION] = { HIDES "the condition of its 'if' or 'while' fails",
	    "if the condition picks the host, write TEST && (rlock ...) COMMAND or TEST || (rlock ...) COMMAND; if it is the job, write JOB && NEXT or JOB || { REPORT; exit 1; }",
	    NULL },
	[FLAW_SAVED] = { HIDES
	    "the step before '||' fails, because no exit passes the saved status on",
	    "end with '; exit $s', if s is the variable",
	    "write '|| exit' instead, or move the command into a script" },
	[FLAW_REPORT] = { HIDES "the step before '||' fails, because the report after it succeeds",
	    "write || { REPORT; exit 1; }, or if that step may fail, add '|| true' after the report",
	    NULL },
	[FLAW_OR] = { HIDES "the step before '||' fails",
	    "write || { REPORT; exit 1; }; if the later step makes up for the failure, end with '; exit $?'; if the first picks the host, move it and the || before the mark",
	    "write || { REPORT; exit 1; }; if the later step makes up for the failure, move the command into a script" },
	[FLAW_BROAD_TRUE] = { "'|| true' also hides a failure of the steps before '&&'",
	    "write JOB && { STEP || true; }, or if no failure counts, end with '; exit 0'", NULL },
	[FLAW_LOOP] = { HIDES "a step in a loop fails",
	    "begin with 's=0;', write '|| s=$?' after each step that counts, and end with '; exit $s'",
	    "write '|| exit' after each step in the loop, or move the command into a script" },
	[FLAW_THEN] = { HIDES "the step before ';' fails",
	    "write && instead of each ';', but if the last step has to run anyway, write '; s=$?;' before it, and end with '; exit $s'",
	    "write && between the steps" },
	[FLAW_THEN_READS_STATUS] = { HIDES "the step before ';' fails",
	    "write 's=$?;' right after the job, use $s instead of $? from there on, and end with '; exit $s'",
	    "write JOB || { REPORT; exit 1; }, or move the command into a script" },
	[FLAW_PIPELINE] = { HIDES "the first part of its pipeline fails", NULL, NULL },
	[FLAW_FILTER] = { "grep fails a good run if it prints nothing",
	    "to filter, write { grep ... || true; }; if the text has to be found, write grep ... >/dev/null",
	    NULL },
};

uint64_t
cron_status_flaw_enclose(uint64_t flaws)
{
	return (flaws & ~FLAWS_OF_CHOICE) | (flaws & FLAWS_OF_CHOICE) << FLAW_ENCLOSED;
}

/* Whether this is a grep whose output is wanted, and not its status. */
static bool
is_filter(const struct cron_step *step)
{
	if (!cron_step_is_program(step->words[0], GREPS) || text_is_same(step->output, "/dev/null"))
		return false;

	for (const char *const *word = step->words; *word != NULL; word++)
		if (cron_step_has_option(*word, 'q') ||
		    span_is_one_of(span_from_text(*word), "--quiet --silent"))
			return false;
	return true;
}

/* Whether the step's shell replaces "$?" or "exit $s" in the -c string, before that runs. */
static bool
expands_status(const struct cron_step *step)
{
	const char *string = cron_step_find_string(step);
	int i = 0;

	if (string == NULL)
		return false;
	while (step->words[i + 1] != NULL && step->words[i + 1] <= string)
		i++;

	struct span rest = step->sources[i];
	bool has_double_quotes = rest.at[strcspn(rest.at, "'\"")] == '"';

	for (; has_double_quotes && rest.len > 1; rest = span_skip(rest, *rest.at == '\\' ? 2 : 1))
		if (span_begins_with(rest, "$?") || span_begins_with(rest, "exit $"))
			return true;
	return false;
}

uint64_t
cron_status_flaw_find_in_text(const char *text, const char *shell)
{
	struct cron_step step;
	uint64_t flaws = 0;
	bool ends_in_filter = false;

	for (cron_step_start(&step, text); cron_step_read(&step);) {
		ends_in_filter = step.follows == JOINT_PIPE && is_filter(&step);
		flaws |= expands_status(&step) ? FLAW(FLAW_DOUBLE_QUOTES) : 0;
	}

	if (ends_in_filter)
		flaws |= FLAW(FLAW_FILTER);
	if (step.background != NULL)
		flaws |= FLAW(strchr(CRON_BLANKS ")", step.background[1]) == NULL ?
			FLAW_AMPERSAND_IN_WORD :
			FLAW_AMPERSAND);
	if (cron_step_is_program(shell, CRON_SMALL_SHELLS) && shell_text_has(text, "&>"))
		flaws |= FLAW(FLAW_BASH_REDIRECTION);
	return flaws;
}

/* Adds to the advice to use pipefail.  Some programs, such as grep or the one before head, can fail
 * in a good run, and pipefail would turn that into a failure of the job.  A grep that decides
 * whether the rest runs may be a test that belongs before the mark. */
static int
advise_about_part(const struct cron_step *step, void *fault)
{
	const char *program = step->words[0];
	bool is_followed =
	    strncmp(step->rest.at, "&&", 2) == 0 || strncmp(step->rest.at, "||", 2) == 0;
	bool is_piped = step->follows == JOINT_PIPE;

	if (is_piped && is_followed && cron_step_is_program(program, GREPS) && !is_filter(step))
		return fault_advise(fault,
		    "if it picks the host, move the pipeline and its && or || before the mark instead");
	if (is_piped && cron_step_is_program(program, "head"))
		return fault_advise(fault,
		    "head can then fail a good run, so write sed -n 1,10p for head -n 10");
	if (!is_followed && (is_piped || *step->rest.at == '|') &&
	    (is_filter(step) || cron_step_is_program(program, "yes")))
		return fault_advise(fault,
		    "%.20s can then fail a good run, so write that part as { PART || true; }",
		    program);
	return 0;
}

static void
advise_about_pipeline(bool is_in_string, const char *command, const char *shell,
    struct fault *fault)
{
	if (is_in_string)
		fault_advise(fault,
		    "begin the -c string with 'set -o pipefail;', which needs bash");
	else if (cron_step_is_program(shell, "bash"))
		fault_advise(fault, "begin the command with 'set -o pipefail;'");
	else
		fault_advise(fault,
		    "set SHELL=/bin/bash, and begin the command with 'set -o pipefail;'");
	(void)cron_step_visit(command, advise_about_part, fault);
}

static int
ends_retries(const struct cron_step *step, void *)
{
	return step->follows == JOINT_AND && cron_step_is_in(step, "do") &&
	    cron_step_is_program(step->words[0], "break exit");
}

/* The usual advice is to write && for ';', with two exceptions.  After &&, a step that reports "$?"
 * would not run after a failure.  And a failed ping at the end would fail the job, which another
 * host may then repeat. */
static int
advise_about_list(const struct cron_step *step, void *fault)
{
	if (step->follows != JOINT_THEN)
		return 0;
	if (cron_step_has_text(step, "$?"))
		return fault_advise(fault, "write && instead, but not before the step with '$?'");
	if (*step->rest.at == '\0' && cron_step_is_program(step->words[0], "curl wget"))
		return fault_advise(fault,
		    "write && instead; if the last step is only a ping, write && { PING || true; }");
	return 0;
}

static void
advise(enum cron_status_flaw flaw, bool is_in_string, bool is_enclosed, const char *command,
    const char *shell, struct fault *fault)
{
	if (is_enclosed)
		fault_advise(fault, "%s", messages[flaw].advice_if_enclosed);
	else if (flaw >= FLAW_REPORT && flaw <= FLAW_THEN &&
	    cron_step_visit(command, ends_retries, NULL) != 0)
		fault_advise(fault,
		    "to retry, write JOB && exit 0 in the loop, and end the command with '; exit 1'");
	else if (flaw == FLAW_PIPELINE)
		advise_about_pipeline(is_in_string, command, shell, fault);
	else if (flaw == FLAW_PIPEFAIL_IN_SH && is_in_string)
		fault_advise(fault, "use bash for a -c string with pipefail");
	else if (flaw != FLAW_THEN || cron_step_visit(command, advise_about_list, fault) == 0)
		fault_advise(fault, "%s", messages[flaw].advice);
}

int
cron_status_flaw_report(uint64_t flaws, const char *command, const char *shell, struct fault *fault)
{
	if (flaws == 0)
		return 0;

	/* The four bits that flaw 0 can have in a set: plain, enclosed, in a -c string, and both.
	 * Shifted left by `flaw`, they are the bits of that flaw. */
	const uint64_t places = (1 + FLAW(FLAW_ENCLOSED)) * (1 + FLAW(FLAW_IN_STRING));
	enum cron_status_flaw flaw = 0;

	while ((flaws & places << flaw) == 0)
		flaw++;

	int place = __builtin_ctzll(flaws & places << flaw) - (int)flaw;
	bool is_in_string = place >= FLAW_IN_STRING;
	bool is_enclosed = place % FLAW_IN_STRING != 0 && messages[flaw].advice_if_enclosed != NULL;

	fault_set_usage(fault, "%s%s%s", is_in_string ? "in the -c string, " : "",
	    is_enclosed ? "between brackets or in a pipeline, " : "", messages[flaw].cause);
	advise(flaw, is_in_string, is_enclosed, command, shell, fault);
	return -1;
}
