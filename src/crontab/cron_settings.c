/* SPDX-License-Identifier: MIT */
#include "crontab/cron_settings.h"

#include <string.h>

#include "util/clean.h"
#include "util/span.h"

/* Does the value have a '~', '$' or '`' that a shell would expand?  A password can have any
 * character, so in a URL, only the part after the last '@' and before the '?' is searched for '$'
 * and '`'. */
static bool
needs_expansion(const char *value, bool is_url)
{
	const char *host = is_url && strchr(value, '@') != NULL ? strrchr(value, '@') : value;

	return value[0] == '~' || strcspn(host, "$`") < strcspn(host, is_url ? "?" : "");
}

static int
check_own_setting(const struct cron_line *line, struct fault *fault)
{
	bool is_prefix = strcmp(line->name, "RLOCK_PREFIX") == 0;

	if (clean_line(span_from_text(line->value)).len == 0)
		return fault_refuse(fault,
		    is_prefix ?
			"remove that setting; for no prefix, also write prefix = \"\" in /etc/rlock.conf" :
			"remove that setting",
		    "%s is empty, so rlock would refuse to run the jobs", line->name);
	if (needs_expansion(line->value, strcmp(line->name, "RLOCK_URL") == 0))
		return fault_refuse(fault,
		    "write the value itself; if you mean that character, use /etc/rlock.conf instead",
		    "cron does not expand '$', '`' or '~' in %s", line->name);
	/* The prefix becomes a word of the command.  There, the crons disagree about the meaning of
	 * '%', '#' and '\', and a leading '-' would look like an option. */
	if (is_prefix && (strpbrk(line->value, "%#\\") != NULL || line->value[0] == '-'))
		return fault_refuse(fault, "set the prefix in /etc/rlock.conf instead",
		    "a job's line cannot carry a '%%', '#', '\\' or leading '-' in RLOCK_PREFIX");
	return 0;
}

int
cron_settings_apply(struct cron_settings *s, const struct cron_line *line, struct fault *fault)
{
	const struct {
		const char *name, **value;
		bool is_checked;
	} rows[] = { { "SHELL", &s->shell, false }, { "PATH", &s->path, false },
		{ "SHELLOPTS", &s->shellopts, false }, { "RANDOM_DELAY", &s->random_delay, false },
		{ "RLOCK_TTL", &s->rlock_ttl, false },
		{ "RLOCK_HISTORY", &s->rlock_history, false },
		{ "RLOCK_PREFIX", &s->rlock_prefix, true },
		{ "RLOCK_CONFIG", &s->rlock_config, true }, { "RLOCK_URL", &s->rlock_url, true } };

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (strcmp(line->name, rows[i].name) != 0)
			continue;
		if (rows[i].is_checked && check_own_setting(line, fault) == -1)
			return -1;
		*rows[i].value = line->value;
	}

	if (line->lacks_quotes)
		return fault_refuse(fault,
		    "put one pair of quotes around all of it, as in A=\"\" or A='\"b\" c'",
		    "Debian's cron cannot read the value of %.100s, and would ignore the whole file",
		    line->name);
	return 0;
}

static bool
has_directory(const char *path, const char *directory)
{
	for (struct span rest = span_from_text(path); rest.len > 0; rest = span_skip(rest, 1))
		if (span_equals(span_until(rest, ":", &rest), directory))
			return true;
	return false;
}

const char *
cron_settings_find_missing_path(const struct cron_settings *settings)
{
	bool has_usr = has_directory(settings->path, "/usr/bin");

	if (has_directory(settings->path, "/usr/local/bin"))
		return has_usr ? "" : ":/usr/bin";
	return has_usr ? ":/usr/local/bin" : ":/usr/local/bin:/usr/bin";
}
