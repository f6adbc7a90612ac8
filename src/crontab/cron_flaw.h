/* SPDX-License-Identifier: MIT */
/*
 * cron_flaw: finds what keeps cron from starting the jobs of /etc/crontab, or of a file in /etc/cron.d.
 * The rules are those of Debian's cron.  rlock does not know which cron a host has, so a flaw says
 * whether it holds for the others, too.
 */
#ifndef RLOCK_CRON_FLAW_H
#define RLOCK_CRON_FLAW_H

#include "util/fault.h"

enum cron_flaw {
	CRON_FLAW_NONE,
	CRON_FLAW_POSSIBLE,	/* another cron, or another host, may start the jobs */
	CRON_FLAW_CERTAIN
};

/* Returns the worst flaw of the installed file, and describes it in *why.  `text` is what the file
 * contains, unchanged. */
enum cron_flaw cron_flaw_find(const char *path, const char *text, struct fault *why);

/* Like cron_flaw_find, but for a crontab that is not installed on this host, and may be a user's
 * own.  `name` is for the message. */
enum cron_flaw cron_flaw_find_uninstalled(const char *name, const char *text, struct fault *why);

/* Whether Debian's cron ignores the file because its name, like that of a backup, has a character
 * other than letters, digits, '_' and '-'. */
bool cron_flaw_has_odd_name(const char *path);

/* Whether this host is known to have no such user. */
bool cron_flaw_lacks_user(const char *name);

#endif
