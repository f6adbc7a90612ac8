/* SPDX-License-Identifier: MIT */
#include "crontab/cron_installed.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "util/file.h"
#include "util/text.h"
#include "util/text_file.h"
#include "options/suggestion.h"
#include "crontab/cron_job.h"

struct search {
	const char *key, *name;
	const struct passwd *user;
	struct cron_installed *found;
	struct cron_installed current; /* the crontab that is being searched */
	bool is_excluded;	       /* --run-now must not run a job of `current` */
	bool has_crontab;	       /* a crontab was searched, so `name`, if given, exists */
	/* The keys of the other jobs, as many as fit, for the message. */
	char keys[150];
	/* What to report if the user has no such job.  A job of another user takes precedence over
	 * a flaw of a file, and a flaw over a file that cannot be read. */
	struct fault miss;
};

/* Lists /etc/crontab and the files in /etc/cron.d.  The caller has to call globfree in all cases. */
static int
list_files(glob_t *files, struct fault *fault)
{
	if (glob("/etc/crontab", GLOB_NOCHECK, NULL, files) == GLOB_NOSPACE ||
	    glob("/etc/cron.d/*", GLOB_APPEND, NULL, files) == GLOB_NOSPACE)
		return fault_set_no_memory(fault);
	return 0;
}

/* --- finding a job -------------------------------------------------------- */

static bool
is_user(const struct search *s, const char *name)
{
	return name == NULL || strcmp(name, s->user->pw_name) == 0;
}

static void
note_other_user(struct search *s, const char *name)
{
	[[gnu::cleanup(buf_free)]] struct buf command = {};

	buf_puts(&command, "sudo -u ");
	suggestion_put_word(&command, name);
	buf_puts(&command, " rlock --run-now ");
	suggestion_put_word(&command, s->key);
	if (s->name != NULL) {
		buf_puts(&command, " ");
		suggestion_put_word(&command, s->current.name);
	}

	fault_set(&s->miss, FAULT_DENIED, 0, "%.200s runs this job as the user %.100s",
	    s->current.name, name);
	if (buf_to_string(&command) != NULL &&
	    command.len < sizeof(s->miss.advice) - strlen("type: "))
		fault_advise(&s->miss, "type: %s", command.data);
}

/* The job is in the current file, but cannot be run.  If the file has a flaw, that becomes the
 * reason to report. */
static void
note_flaw(struct search *s)
{
	struct fault why;

	if (s->miss.code == FAULT_DENIED ||
	    cron_flaw_find(s->current.name, s->current.text.data, &why) == CRON_FLAW_NONE)
		return;

	s->miss = why;
	fault_prefix(&s->miss, "not started");
}

static int
refuse_second_line(const struct search *s, struct fault *fault)
{
	const struct cron_installed *first = s->found, *second = &s->current;

	if (strcmp(first->name, second->name) == 0)
		return fault_refuse(fault, "give each job its own first -k",
		    "the crontab %.200s has this job twice, in lines %d and %d", first->name,
		    first->line, second->line);

	fault_set_usage(fault, "the crontabs %.150s and %.150s both have this job", first->name,
	    second->name);
	return fault_advise(fault, "add one of these two names after that of the job");
}

static int
note_job(struct search *s, const struct cron_job *job, struct fault *fault)
{
	if (strcmp(job->key, s->key) != 0) {
		if (!s->is_excluded)
			text_append(s->keys, sizeof(s->keys), "%s%s",
			    s->keys[0] != '\0' ? ", " : "", job->key);
		return 0;
	}

	if (s->is_excluded || (!is_user(s, job->user) && cron_flaw_lacks_user(job->user)))
		note_flaw(s);
	else if (!is_user(s, job->user))
		note_other_user(s, job->user);
	else if (s->found->line != 0)
		return refuse_second_line(s, fault);
	else {
		*s->found = s->current;
		s->found->text = (struct buf) { 0 };
		buf_put(&s->found->text, s->current.text.data, s->current.text.len);
		if (s->current.has_users)
			(void)cron_flaw_find(s->current.name, s->current.text.data,
			    &s->found->flaw);
	}
	return 0;
}

static int
search_line(struct search *s, char *command, struct fault *fault)
{
	struct cron_job job;
	bool may_lack_user = s->current.has_users && cron_job_find(&job, command, false) &&
	    strcmp(job.key, s->key) == 0;

	if (cron_job_find(&job, command, s->current.has_users))
		return note_job(s, &job, fault);
	if (may_lack_user)
		note_flaw(s);
	return 0;
}

/* Searches s->current, and frees its text. */
static int
search_crontab(struct search *s, struct fault *fault)
{
	struct cron_installed *tab = &s->current;
	char *copy = buf_to_string(&tab->text) != NULL ? strdup(tab->text.data) : NULL;
	char *rest = copy, *command;
	int status = copy != NULL ? 0 : fault_set_no_memory(fault);

	s->has_crontab = true;
	while (status == 0 && (command = cron_line_cut_job(&rest, &tab->line)) != NULL)
		status = search_line(s, command, fault);

	free(copy);
	buf_free(&tab->text);
	return status;
}

/* A failure of "crontab -l" is not an error: the user may have no crontab, or the program may not
 * be installed. */
static int
search_own_crontab(struct search *s, struct fault *fault)
{
	if (!is_user(s, s->name))
		return 0;

	FILE *output = popen("crontab -l 2>/dev/null", "re");
	if (output == NULL)
		return fault_set(fault, FAULT_SYSTEM, errno, "cannot run crontab -l");

	s->current = (struct cron_installed) { .has_users = false };
	snprintf(s->current.name, sizeof(s->current.name), "%s", s->user->pw_name);
	int status = file_read(fileno(output), &s->current.text, TEXT_FILE_LONG_MAX);
	if (status == -1)
		fault_set(fault, FAULT_SYSTEM, errno, "cannot read the output of crontab -l");

	if (pclose(output) <= 0 && status == 0)
		return search_crontab(s, fault);
	buf_free(&s->current.text);
	return status;
}

static bool
is_wanted(const struct search *s, const struct stat *file)
{
	struct stat named;

	return s->name == NULL || (stat(s->name, &named) == 0 && file_is_same(&named, file));
}

/* A file whose name Debian's cron ignores is excluded unless the user has named it, because other
 * crons accept such names.  A file that others can change is always excluded, because it would let
 * them run any command as this user. */
static bool
is_excluded(const struct search *s, const char *path, const struct stat *file)
{
	bool has_trusted_owner = file->st_uid == 0 || file->st_uid == s->user->pw_uid;

	return (s->name == NULL && cron_flaw_has_odd_name(path)) || !has_trusted_owner ||
	    (file->st_mode & (S_IWGRP | S_IWOTH)) != 0;
}

static int
search_file(struct search *s, const char *path, struct fault *fault)
{
	struct stat file;

	if (stat(path, &file) == -1 || !S_ISREG(file.st_mode) || !is_wanted(s, &file))
		return 0;

	s->current = (struct cron_installed) { .has_users = true };
	snprintf(s->current.name, sizeof(s->current.name), "%s", path);
	s->is_excluded = is_excluded(s, path, &file);
	if (file_read_path(path, &s->current.text, TEXT_FILE_LONG_MAX) == 0)
		return search_crontab(s, fault);

	if (s->miss.code == FAULT_NONE)
		fault_set(&s->miss, FAULT_USAGE, errno,
		    "found no such job, but could not read %.200s", path);
	buf_free(&s->current.text);
	return 0;
}

static int
search_all(struct search *s, struct fault *fault)
{
	[[gnu::cleanup(globfree)]] glob_t files = {};

	if (search_own_crontab(s, fault) == -1 || list_files(&files, fault) == -1)
		return -1;

	for (size_t i = 0; i < files.gl_pathc; i++)
		if (search_file(s, files.gl_pathv[i], fault) == -1)
			return -1;
	return 0;
}

static int
explain_miss(const struct search *s, struct fault *fault)
{
	const char *advice = "for another user's crontab, use sudo -u USER";
	bool is_cut = strlen(s->keys) == sizeof(s->keys) - 1;
	char searched[200];

	if (s->miss.code != FAULT_NONE) {
		*fault = s->miss;
		return -1;
	}

	if (s->name != NULL && !s->has_crontab)
		return fault_refuse(fault,
		    "after the one job, name /etc/crontab, a file in /etc/cron.d, or your user for your own crontab",
		    "'%.200s' is not an installed crontab", s->name);

	if (s->name != NULL)
		snprintf(searched, sizeof(searched), "the crontab %.150s", s->name);
	else
		snprintf(searched, sizeof(searched),
		    "%.100s's crontab, /etc/crontab or /etc/cron.d", s->user->pw_name);
	if (s->keys[0] == '\0')
		return fault_refuse(fault, advice, "found no job with --every in %s on this host",
		    searched);
	return fault_refuse(fault, advice, "no such job in %s on this host; found only %s%s",
	    searched, s->keys, is_cut ? "..." : "");
}

int
cron_installed_find(struct cron_installed *found, const char *key, const char *name,
    const struct passwd *user, struct fault *fault)
{
	struct search s = { .key = key, .name = name, .user = user, .found = found };

	*found = (struct cron_installed) { .line = 0 };
	if (search_all(&s, fault) == -1)
		return -1;
	if (found->text.failed)
		return fault_set_no_memory(fault);
	return found->line != 0 ? 0 : explain_miss(&s, fault);
}

/* --- the flaws of a file -------------------------------------------------- */

/* Reads the file at `path` into *content, and returns true, if it is the file `given` or contains
 * exactly `text`.  `given` is the file from which `text` has been read, or NULL. */
static bool
read_if_same(const char *path, const struct stat *given, const char *text, struct buf *content)
{
	struct stat file;

	if (stat(path, &file) == -1 || !S_ISREG(file.st_mode))
		return false;

	bool is_given = given != NULL && file_is_same(given, &file);
	if (!is_given && (size_t)file.st_size != strlen(text))
		return false;

	return file_read_path(path, content, TEXT_FILE_LONG_MAX) == 0 &&
	    buf_to_string(content) != NULL && (is_given || strcmp(content->data, text) == 0);
}

/* If several installed files have this text, the least serious flaw counts: one good copy is
 * enough, and the others may be backups. */
enum cron_flaw
cron_installed_find_flaw(const char *path, const char *name, const char *text, struct fault *why)
{
	struct stat given;
	bool is_file = strcmp(path, "-") != 0 && stat(path, &given) == 0, is_installed = false;
	enum cron_flaw least = CRON_FLAW_NONE;
	glob_t files = { 0 };

	(void)list_files(&files, why);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		[[gnu::cleanup(buf_free)]] struct buf content = {};
		struct fault about_copy = {};

		if (!read_if_same(files.gl_pathv[i], is_file ? &given : NULL, text, &content))
			continue;

		enum cron_flaw flaw = cron_flaw_find(files.gl_pathv[i], content.data, &about_copy);
		if (!is_installed || flaw < least) {
			least = flaw;
			*why = about_copy;
		}
		is_installed = true;
	}

	globfree(&files);
	return is_installed ? least : cron_flaw_find_uninstalled(name, text, why);
}
