/* SPDX-License-Identifier: MIT */
#include "crontab/cron_flaw.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "util/span.h"
#include "util/system.h"
#include "util/text.h"
#include "util/text_file.h"
#include "process/program.h"
#include "crontab/cron_job.h"

/* Debian's cron allows 10,000 lines, and three for the header of crontab(1).  Only comments may follow. */
constexpr int LINES_MAX = 10003;

/* The static binary sees only /etc/passwd, and so misses the users of LDAP, for example. */
#ifdef RLOCK_STATIC
constexpr bool SEES_ALL_USERS = false;
#else
constexpr bool SEES_ALL_USERS = true;
#endif

/* --- users ---------------------------------------------------------------- */

/* If a directory service is down, the lookup fails with an error, which does not show that the user
 * is unknown.  getpwnam_r is used because getpwnam could overwrite the result of getpwuid in
 * cmd_run_now. */
static bool
is_unknown_user(const char *name)
{
	struct passwd entry, *found;
	char strings[4096];

	if (system_avoid_nss_modules() == -1)
		return false;

	int error = getpwnam_r(name, &entry, strings, sizeof(strings), &found);
	return found == NULL && (error == 0 || error == ENOENT);
}

bool
cron_flaw_lacks_user(const char *name)
{
	return SEES_ALL_USERS && is_unknown_user(name);
}

/* A word that does not look like a user name is the start of the command.  A message must not quote
 * it, because it may be the assignment of a password. */
static bool
looks_like_user(const char *word)
{
	return strpbrk(word, SPAN_LETTERS) != NULL && strcmp(word, "rlock") != 0 &&
	    word[strspn(word, SPAN_LETTERS SPAN_DIGITS "_.@-")] == '\0';
}

static enum cron_flaw
report_user(const char *file, bool is_installed, int number, const char *user, struct fault *why)
{
	if (!looks_like_user(user)) {
		fault_refuse(why, "in this file, one follows the time fields",
		    "cron cannot start line %d of %.200s, because it has no user name", number,
		    file);
		return CRON_FLAW_CERTAIN;
	}

	fault_refuse(why, "without that user, Debian's cron ignores the whole file",
	    "line %d of %.200s names the user '%.100s', who %s on this host", number, file, user,
	    SEES_ALL_USERS ? "does not exist" : "is not in /etc/passwd");
	return is_installed && SEES_ALL_USERS ? CRON_FLAW_CERTAIN : CRON_FLAW_POSSIBLE;
}

static enum cron_flaw
check_users(const char *file, bool is_installed, const char *text, struct fault *why)
{
	enum cron_flaw flaw = CRON_FLAW_NONE;
	char *copy = strdup(text), *rest = copy, *job;
	const char *previous = NULL;
	int number = 0;

	while (flaw == CRON_FLAW_NONE && (job = cron_line_cut_job(&rest, &number)) != NULL) {
		const char *user = cron_line_cut_word(&job);
		bool is_checked = is_installed || looks_like_user(user);

		if (is_checked && !text_is_same(user, previous) && is_unknown_user(user))
			flaw = report_user(file, is_installed, number, user, why);
		previous = user;
	}

	free(copy);
	return flaw;
}

/* --- a file that is not installed ----------------------------------------- */

static bool
is_program(const char *word)
{
	char *path = program_find_in("/usr/local/bin:/usr/bin:/bin", word);
	bool is_found = !text_is_same(path, word);

	free(path);
	return is_found;
}

/* Guesses whether the lines have user names.  In "a b && rlock", `a` can be a user or a program,
 * and in "nice rlock", the first word is a program.  If one command begins directly with the call
 * of rlock, no line has a user. */
static bool
has_users(const char *text)
{
	char *copy = strdup(text), *rest = copy, *command;
	bool names_user = false, lacks_user = false;
	struct cron_job job;
	int number = 0;

	while (!lacks_user && (command = cron_line_cut_job(&rest, &number)) != NULL)
		if (cron_job_find(&job, command, false)) {
			lacks_user = cron_job_get_test(&job).len == 0;
			names_user =
			    names_user || strcmp(cron_line_cut_word(&command), "root") == 0;
		} else if (!names_user && cron_job_find(&job, command, true))
			names_user = looks_like_user(job.user) && !is_program(job.user);

	free(copy);
	return names_user && !lacks_user;
}

enum cron_flaw
cron_flaw_find_uninstalled(const char *name, const char *text, struct fault *why)
{
	return has_users(text) ? check_users(name, false, text, why) : CRON_FLAW_NONE;
}

/* --- an installed file ---------------------------------------------------- */

bool
cron_flaw_has_odd_name(const char *path)
{
	const char *name = strrchr(path, '/') + 1;

	return name[strspn(name, SPAN_LETTERS SPAN_DIGITS "_-")] != '\0';
}

/* The find_reason_ functions return why a cron ignores the file, or NULL. */
static const char *
find_reason_of_any_cron(const struct stat *file)
{
	if ((file->st_mode & (S_IWGRP | S_IWOTH)) != 0)
		return "its group or others may write to it";
	if (file->st_uid != 0)
		return "root is not its owner";
	return NULL;
}

static const char *
find_reason_in_lines(const char *text)
{
	char *copy = strdup(text), *rest = copy;
	const char *reason = NULL;
	struct cron_line line;

	for (int number = 1; reason == NULL && rest != NULL; number++) {
		cron_line_split_unmarked(strsep(&rest, "\n"), &line);
		if (line.kind == CRON_COMMENT)
			continue;

		if (rest == NULL)
			reason = "its last line does not end with a newline";
		else if (number > LINES_MAX)
			reason = "it has more than 10,000 lines";
		else if (line.lacks_quotes)
			reason = "the value of a setting is empty, or only partly in quotes";
	}

	free(copy);
	return reason;
}

static const char *
find_reason_of_debian(const char *path, const struct stat *file, const char *text)
{
	struct stat link;

	if (cron_flaw_has_odd_name(path))
		return "its name has other characters than letters, digits, '_' and '-'";
	if (file->st_nlink > 1)
		return "it has more than one hard link";
	if (lstat(path, &link) == 0 && link.st_uid != 0)
		return "it is a symbolic link whose owner is not root";
	return find_reason_in_lines(text);
}

static enum cron_flaw
report_file(enum cron_flaw flaw, const char *path, const char *reason, struct fault *why)
{
	fault_set_usage(why, "%s ignores %.200s, because %s",
	    flaw == CRON_FLAW_CERTAIN ? "cron" : "Debian's cron", path, reason);
	return flaw;
}

enum cron_flaw
cron_flaw_find(const char *path, const char *text, struct fault *why)
{
	struct stat file;

	if (stat(path, &file) == -1)
		return CRON_FLAW_NONE;

	const char *reason = find_reason_of_any_cron(&file);
	if (reason != NULL)
		return report_file(CRON_FLAW_CERTAIN, path, reason, why);

	/* Check this before the users: a byte order mark makes a comment in the first line look
	 * like a job with an unknown user. */
	if (span_begins_with(span_from_text(text), TEXT_FILE_BYTE_ORDER_MARK))
		return report_file(CRON_FLAW_POSSIBLE, path, "it begins with a byte order mark",
		    why);

	enum cron_flaw flaw = check_users(path, true, text, why);
	if (flaw != CRON_FLAW_CERTAIN &&
	    (reason = find_reason_of_debian(path, &file, text)) != NULL)
		return report_file(CRON_FLAW_POSSIBLE, path, reason, why);
	return flaw;
}
