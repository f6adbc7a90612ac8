/* SPDX-License-Identifier: MIT */
#include "crontab/cron_line.h"

#include <string.h>

#include "util/clean.h"
#include "util/shell_text.h"
#include "util/span.h"
#include "schedule/schedule.h"

#define NO_BREAK_SPACE "\xc2\xa0"
#define BOTH_MARKS \
	"before the command, write (rlock -k NAME --max-run DUR) to run it on one host, or (every host)"

static size_t
count_blanks(const char *text)
{
	return strspn(text, CRON_BLANKS);
}

char *
cron_line_cut_word(char **text)
{
	char *word = *text, *end = word + strcspn(word, CRON_BLANKS);

	*text = end + count_blanks(end);
	*end = '\0';
	return word;
}

void
cron_line_trim(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && strchr(CRON_BLANKS, text[len - 1]) != NULL)
		len--;
	text[len] = '\0';
}

/* --- marks ---------------------------------------------------------------- */

/* Returns the next word of a mark, and moves *at past it. */
static struct span
read_word_of_mark(const char **at)
{
	const char *start = *at + count_blanks(*at);
	struct span word = { start, strcspn(start, CRON_BLANKS "()") };

	*at = start + word.len;
	return word;
}

/* `at` is what follows a '('. */
static bool
is_every_host(const char *at)
{
	return span_equals(read_word_of_mark(&at), "every") &&
	    span_equals(read_word_of_mark(&at), "host") && at[count_blanks(at)] == ')';
}

static bool
is_rlock(const char *at)
{
	struct span program = read_word_of_mark(&at);

	return span_equals(program, "rlock") || span_ends_with(program, "/rlock");
}

/* Returns the '(' of the first mark, or NULL.  A "$(rlock ...)" is not a mark. */
static char *
find_mark(char *text)
{
	for (struct shell_text t = SHELL_TEXT(text); *t.at != '\0'; shell_text_advance(&t))
		if (*t.at == '(' && t.begins_word &&
		    (is_every_host(t.at + 1) || is_rlock(t.at + 1)))
			return text + (t.at - text);
	return NULL;
}

/* --- settings ------------------------------------------------------------- */

static char *
remove_quotes(char *text)
{
	size_t len = strlen(text);

	if (len < 2 || strchr("'\"", text[0]) == NULL || text[len - 1] != text[0])
		return text;
	text[len - 1] = '\0';
	return text + 1;
}

static bool
lacks_quotes(const char *value)
{
	if (value[0] != '\'' && value[0] != '"')
		return value[0] == '\0';
	return strchr(value + 1, value[0]) != value + strlen(value) - 1;
}

/* cron allows spaces around the '=', and quotes around the name and the value. */
static bool
split_setting(char *text, struct cron_line *line)
{
	char *quote = strchr("'\"", text[0]) != NULL ? strchr(text + 1, text[0]) : NULL;
	char *end = quote != NULL ? quote + 1 : text + strcspn(text, CRON_BLANKS "=");
	char *value = end + count_blanks(end);

	if (end == text || *value != '=')
		return false;

	value++;
	value += count_blanks(value);
	cron_line_trim(value);
	*end = '\0';
	*line = (struct cron_line) { .kind = CRON_SETTING, .lacks_quotes = lacks_quotes(value) };
	line->name = remove_quotes(text);
	line->value = remove_quotes(value);
	return true;
}

/* --- jobs ----------------------------------------------------------------- */

/* A subshell, such as "(rlock -k a 9 && job) 9>/dev/zero", looks like a mark.  But after its ')', the
 * shell allows only a redirection or an operator. */
static bool
has_second_mark(char *command)
{
	const char *mark = find_mark(command);
	struct shell_text t = SHELL_TEXT(mark != NULL ? mark : "");

	while (*t.at != '\0' && *t.at != ')')
		shell_text_advance(&t);
	if (*t.at == '\0')
		return false;

	const char *after = t.at + 1 + count_blanks(t.at + 1);
	after += strspn(after, SPAN_DIGITS);
	return *after != '\0' && strchr("<>;&|)}#", *after) == NULL;
}

/* Joins the time fields at the beginning of *text with single spaces, and moves *text past them. */
static const char *
cut_times(char **text)
{
	int fields = (*text)[**text == '-'] == '@' ? 1 : SCHEDULE_FIELDS;
	char *times = cron_line_cut_word(text);

	while (--fields > 0 && **text != '\0') {
		char *field = cron_line_cut_word(text);
		char *end = times + strlen(times);
		*end = ' ';
		memmove(end + 1, field, strlen(field) + 1);
	}
	return times;
}

static bool
may_be_user(const char *word)
{
	size_t len = strspn(word, SPAN_LETTERS SPAN_DIGITS "_.@-");

	/* These programs begin many tests.  If one were taken for a user name, its argument would
	 * be taken for a command. */
	if (span_is_one_of((struct span) { word, len }, "cd env grep pgrep pidof mountpoint"))
		return false;
	return strspn(word, SPAN_LETTERS SPAN_DIGITS "_") > 0 &&
	    len == strcspn(word, CRON_BLANKS) && strcspn(word, SPAN_LETTERS) < len;
}

static void
split_before_mark(char *text, struct cron_line *line)
{
	cron_line_trim(text);
	line->times = cut_times(&text);
	line->word = may_be_user(text) ? cron_line_cut_word(&text) : "";
	line->rest = text;
}

static int
split_job(char *text, struct cron_line *line, struct fault *fault)
{
	char *mark = find_mark(text);

	if (mark == NULL && strstr(text, NO_BREAK_SPACE) != NULL)
		return fault_refuse(fault, "write normal spaces",
		    "no mark is found, and the line has no-break spaces, as from a web page");
	if (mark == NULL)
		return fault_refuse(fault, BOTH_MARKS, "the job has no mark");

	char *end = strchr(mark, ')');
	if (end == NULL)
		return fault_refuse(fault, "close it before the command", "the mark has no ')'");

	*line = (struct cron_line) { .kind = is_rlock(mark + 1) ? CRON_ONE_HOST : CRON_EVERY_HOST };
	*mark++ = '\0';
	*end++ = '\0';
	split_before_mark(text, line);
	line->options = mark + count_blanks(mark);
	line->program = cron_line_cut_word(&line->options);
	line->command = end + count_blanks(end);

	if (line->times[0] == '\0')
		return fault_refuse(fault, "put the mark after the five time fields",
		    "the job has no schedule before its mark");
	if (line->command[0] == '\0' || strchr("#;&|", line->command[0]) != NULL)
		return fault_refuse(fault, "put the mark directly before the command",
		    "no command follows the mark");
	if (clean_blanks(span_from_text(line->command)).at != line->command)
		return fault_refuse(fault, "write a normal space",
		    "a no-break or invisible space follows the mark, as from a web page");
	if (has_second_mark(line->command))
		return fault_refuse(fault, "keep the first, or give each job a line of its own",
		    "the job has two marks");
	return 0;
}

/* Returns whether the line, without its leading blanks, is a comment, empty, or a setting. */
static bool
split_unless_job(char *text, struct cron_line *line)
{
	if (*text != '\0' && *text != '#')
		return split_setting(text, line);

	*line = (struct cron_line) { .kind = CRON_COMMENT };
	return true;
}

void
cron_line_split_unmarked(char *text, struct cron_line *line)
{
	text += count_blanks(text);
	if (split_unless_job(text, line))
		return;

	*line = (struct cron_line) { .kind = CRON_EVERY_HOST };
	line->times = cut_times(&text);
	line->command = text;
}

char *
cron_line_cut_job(char **text, int *number)
{
	struct cron_line line;

	while (*text != NULL) {
		++*number;
		cron_line_split_unmarked(strsep(text, "\n"), &line);
		if (line.kind == CRON_EVERY_HOST)
			return line.command;
	}
	return NULL;
}

int
cron_line_split(char *text, struct cron_line *line, struct fault *fault)
{
	text += count_blanks(text);
	bool has_mark = find_mark(text) != NULL;
	if (!split_unless_job(text, line))
		return split_job(text, line, fault);
	if (has_mark && line->kind == CRON_SETTING)
		return fault_refuse(fault,
		    "give the setting a line of its own, or if the mark is part of its value, quote that",
		    "cron takes the whole line for a setting of %.100s", line->name);
	return 0;
}
