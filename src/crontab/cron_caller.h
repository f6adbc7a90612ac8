/* SPDX-License-Identifier: MIT */
/*
 * cron_caller: --register and --run-now replace the caller's environment variables by those of the
 * job, while --list, --pause and the other actions use the caller's.  This module warns if the two
 * environments lead to different servers or prefixes.
 */
#ifndef RLOCK_CRON_CALLER_H
#define RLOCK_CRON_CALLER_H

#include "options/config.h"
#include "crontab/cron_job.h"

enum cron_caller_variable { CALLER_URL, CALLER_PREFIX, CALLER_CONFIG, CALLER_VARIABLES };

struct cron_caller {
	const struct config *cfg;		/* the options of --register or --run-now */
	char		*values[CALLER_VARIABLES];	/* NULL if not set */
	/* What an action such as --list would use in the caller's environment. */
	struct config	 settings;
	bool		 has_settings;		/* false if `settings` could not be read */
	bool		 has_warned[CALLER_VARIABLES], has_warned_about_password;
};

/* Notes the variables of this process.  Call this before any of them is changed. */
void cron_caller_init(struct cron_caller *caller, const struct config *cfg);
void cron_caller_destroy(struct cron_caller *caller);

/* Call this while the process has the variables of the job.  Prints a warning for each variable of
 * the caller that disagrees with the job, unless it has done so for an earlier job. */
void cron_caller_warn(struct cron_caller *caller, const struct cron_job *job);

#endif
