/* SPDX-License-Identifier: MIT */
/*
 * cron_installed: finds a job or a file among the crontabs of this host: the user's own, /etc/crontab,
 * and the files in /etc/cron.d.
 */
#ifndef RLOCK_CRON_INSTALLED_H
#define RLOCK_CRON_INSTALLED_H

#include <limits.h>
#include <pwd.h>

#include "util/buf.h"
#include "util/fault.h"
#include "crontab/cron_flaw.h"

struct cron_installed {
	char		 name[PATH_MAX];	/* the file, or the user's name for their crontab */
	bool		 has_users;		/* its lines name a user */
	struct buf	 text;			/* a string; the caller has to free it in all cases */
	int		 line;			/* the number of the job's line */
	struct fault	 flaw;			/* why cron may not start the job, or FAULT_NONE */
};

/* Finds the line of this user whose first -k is `key`.  If `name` is not NULL, only that crontab
 * counts.  Returns 0, or -1 and a fault: FAULT_DENIED for another user's job, and FAULT_USAGE if there
 * is no such line, or more than one. */
int cron_installed_find(struct cron_installed *found, const char *key, const char *name,
    const struct passwd *user, struct fault *fault);

/* Returns the flaw of the crontab that has been read from `path`, and describes it in *why.  That file
 * may be installed itself, or have a copy that is.  `name` is for the message. */
enum cron_flaw cron_installed_find_flaw(const char *path, const char *name, const char *text,
    struct fault *why);

#endif
