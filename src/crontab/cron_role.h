/* SPDX-License-Identifier: MIT */
/*
 * cron_role: what a step (see cron_step.h) means for the exit status of the whole command.  Apart
 * from sleep, only the shell's builtins, keywords and assignments have a role other than ROLE_WORK.
 */
#ifndef RLOCK_CRON_ROLE_H
#define RLOCK_CRON_ROLE_H

#include "crontab/cron_step.h"

enum cron_role {
	ROLE_WORK,
	ROLE_SETUP,	/* its failure does not count, as with cd, or with the test of an if */
	ROLE_SAVE,	/* s=$? */
	ROLE_SUCCESS,	/* true, exit 0 */
	ROLE_FAILURE,	/* false, exit 1 */
	ROLE_KEEP,	/* its status depends on the previous one: exit, [ $? = 24 ] */
	ROLE_CHOICE	/* exit $s, exit $? */
};

enum cron_role cron_role_find(const struct cron_step *step);

#endif
