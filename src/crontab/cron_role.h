/* SPDX-License-Identifier: MIT */
/*
 * cron_role: what a step means for the exit status of its command.  Apart from sleep, only the shell's
 * own words have a special role.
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
	ROLE_KEEP,	/* it goes by the previous status: exit, [ $? = 24 ] */
	ROLE_CHOICE	/* exit $s, exit $? */
};

enum cron_role cron_role_find(const struct cron_step *step);

#endif
