/* SPDX-License-Identifier: MIT */
/*
 * cron_installed: finds a job in the crontabs of this host: the user's own, /etc/crontab, and the files
 * in /etc/cron.d.
 */
#ifndef RLOCK_CRON_INSTALLED_H
#define RLOCK_CRON_INSTALLED_H

#include <limits.h>
#include <pwd.h>

#include "util/buf.h"
#include "util/fault.h"

struct cron_installed {
	char		 name[PATH_MAX];	/* the file, or the user's name for their crontab */
	bool		 has_users;		/* its lines name a user */
	struct buf	 text;			/* a string; the caller has to free it in all cases */
	int		 line;			/* the number of the job's line */
};

/* Finds the line of this user whose first -k is `key`.  If `name` is not NULL, only that crontab
 * counts.  Returns 0, or -1 and a fault: FAULT_DENIED for another user's job, and FAULT_USAGE if there
 * is no such line, or more than one. */
int cron_installed_find(struct cron_installed *found, const char *key, const char *name,
    const struct passwd *user, struct fault *fault);

#endif
