/* SPDX-License-Identifier: MIT */
/*
 * cron_environment: gives this process the variables, the umask and the directory of a job under
 * Debian's cron.  Of what PAM does, it leaves out pam_env.conf and the resource limits.
 */
#ifndef RLOCK_CRON_ENVIRONMENT_H
#define RLOCK_CRON_ENVIRONMENT_H

#include <pwd.h>

#include "util/fault.h"
#include "crontab/cron_line.h"

/* The functions that return an int return 0, or -1 and a fault. */

/* Replaces all variables by those of a job whose crontab has no settings.  `user` may be NULL. */
int cron_environment_reset(const struct passwd *user, struct fault *fault);

/* Applies a line with a setting. */
int cron_environment_apply(const struct cron_line *setting, struct fault *fault);

/* Whether the job's shell first reads the file in BASH_ENV, which can set any variable. */
bool cron_environment_has_bash_env(void);

/* Sets the umask and the directory.  Call this after the settings, which may include HOME. */
int cron_environment_enter(const struct passwd *user, struct fault *fault);

#endif
