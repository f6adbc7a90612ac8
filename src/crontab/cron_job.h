/* SPDX-License-Identifier: MIT */
/*
 * cron_job: finds the call of rlock with --every in a line of an ordinary crontab, whether --crontab
 * has generated that line, or a person has written it:
 *
 *	shop  is-primary &&  PATH=$PATH:/bin  rlock -k backup --every @daily  backup >log
 *	user  test           assignments      program and options             rest
 */
#ifndef RLOCK_CRON_JOB_H
#define RLOCK_CRON_JOB_H

#include "crontab/cron_line.h"
#include "crontab/cron_step.h"

struct cron_job {
	const char	*user;		/* NULL in a user's crontab */
	char		 command[CRON_COMMAND_MAX + 1];	/* as the shell gets it from cron */
	struct cron_step call;		/* it points into `command` */
	/* How many words of `call` are the program and its options. */
	int		 option_words;
	const char	*key;		/* the first -k, without any expansion */
	bool		 has_variable;	/* the shell has to expand one of the options */
	bool		 ends_line;	/* nothing follows or wraps the call, or is piped into it */
};

/* `text` is what follows the time fields, and has to outlive *job.  If it has a user name, a NUL is
 * written after that.  Returns whether the line has such a call. */
bool cron_job_find(struct cron_job *job, char *text, bool has_user);

/* Returns what precedes the call, up to the end of its last operator. */
struct span cron_job_get_test(const struct cron_job *job);

/* Returns what stands between the test and the program. */
struct span cron_job_get_assignments(const struct cron_job *job);

/* Returns how many words the call has, including those of its command. */
int cron_job_count_words(const struct cron_job *job);

/* Whether the line may set or use a variable, so that its options are not what they seem.  This
 * process has to have the variables that cron gives the job. */
bool cron_job_may_change_options(const struct cron_job *job);

#endif
