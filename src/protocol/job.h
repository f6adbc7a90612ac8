/* SPDX-License-Identifier: MIT */
/*
 * job: what the server remembers about a job, that is, a command that runs with --once, --every
 * or --history.  This is its last success, for --once and --every, and its last runs, for
 * --history.  scripts/every.lua, period.lua and history.lua describe the formats.
 */
#ifndef RLOCK_JOB_H
#define RLOCK_JOB_H

#include <stdbool.h>
#include <stdint.h>

#include "util/holder_token.h"
#include "util/schedule.h"

/* A successful run with --once leaves the text "ENDED_MS RUN_MS TOKEN" on the server, so that other
 * hosts do not run the command again.  The text for --every ends with the same three values. */
struct once_marker {
	int64_t	 ended_ms;	/* when the run ended, by the server's clock, in ms
				   since 1970 */
	int64_t	 run_ms;	/* how long the command took */
	char	 token[TOKEN_MAX];	/* says who ran the command.  A long token is cut */
};

struct job {
	int64_t	 every_ms;		/* --every of the last run that used it, or 0
					   if the server remembers none */
	int64_t	 overdue_after_ms;	/* --overdue-after of the last run with --every */
	bool	 succeeded;		/* a run with --every has succeeded */
	struct once_marker success;	/* the last success.  Before the first
					   success, its ended_ms is the time at which the
					   first run asked for the lock */
	int64_t	 asked_ms;		/* when the last success asked for the lock */

	/* The rest is from job_parse_period, and otherwise empty. */
	char	 schedule[SCHEDULE_TEXT_MAX];	/* "" for --every DUR */
	int64_t	 due_ms, due_after_ms;	/* with a schedule: its first time without a
					   success, and the time after that */
	bool	 overdue_after_given;
	/* The attempts of the last period that had any, if none has succeeded. */
	int64_t	 attempts;
	int64_t	 attempts_until_ms;	/* the end of that period */
	bool	 closed;		/* it was stopped, or --attempts is used up */
	char	 token[TOKEN_MAX];	/* of the last attempt */
};

enum job_state { JOB_NONE, JOB_RUNNING, JOB_OK, JOB_FAILED, JOB_OVERDUE };

/* A job has this long to start after its scheduled time, or half its period if that is less. */
#define JOB_GRACE_MS (3 * 60 * 1000)

/* Room for "USER@HOST:PID", which says who has used --stop. */
#define JOB_STOPPER_MAX 128

/* Release 0.1.0 (1053dab) skips a run whose outcome does not fit into so many bytes. */
#define JOB_OUTCOME_MAX 16

/* One run of a job.  Numbers that are not known yet are -1. */
struct job_run {
	int64_t	 acquired_ms;		/* when the run got the lock, by the server's
					   clock, in ms since 1970 */
	int64_t	 wait_ms;		/* how long the run waited for the lock */
	int64_t	 run_ms;		/* how long the command took, or has been
					   running */
	int64_t	 status;		/* exit status of the command, or of rlock if the
					   command could not be started */
	int64_t	 gap_ms;		/* with --on-lost retake: for how long the lock was not
					   renewed before it was taken again */
	char	 outcome[JOB_OUTCOME_MAX]; /* how the run ended, such as "ran" or "lost".
					   job_run_parse sets "" if no end was recorded */
	char	 token[TOKEN_MAX];	/* says who ran the command.  A long token is cut */
	char	 stopped_by[JOB_STOPPER_MAX];	/* who has used --stop, or "" */
};

/* Returns for how long the server remembers a job after its last run.  overdue_after_ms is 0
 * without --every. */
int64_t job_remember_ms(int64_t overdue_after_ms);

/* Parse a string that the server has stored.  These functions return 0, or -1 if the text does
 * not have the right format.  job_run_parse does not set acquired_ms, which is not in the text. */
int once_marker_parse(struct once_marker *marker, const char *text);
int job_parse(struct job *job, const char *text);
int job_parse_period(struct job *job, const char *text); /* after job_parse */
int job_run_parse(struct job_run *run, const char *text);

/* Write an outcome as the history stores it: "ran", or "ran+4200" with a gap, if that fits. */
void job_format_outcome(char out[JOB_OUTCOME_MAX], const char *outcome, int64_t gap_ms);

/* Fill in a run whose end was not recorded.  If the run still holds the lock, its outcome is
 * "running".  Otherwise it has died, or has lost the lock, and its outcome is "vanished".  now_ms
 * is the time of the server's clock. */
void job_run_set_unfinished(struct job_run *run, bool holds_lock,
    int64_t now_ms);

/*
 * Does --overdue report the job?  It does if a period was closed without a success, or if a
 * scheduled time was missed.  With --every DUR or --overdue-after, the time since the last success
 * counts instead, or that since the first run.  now_ms is the time of the server's clock.
 */
bool job_is_overdue(const struct job *job, bool running, int64_t now_ms);

/* JOB_NONE without --every.  A closed period is JOB_FAILED until the next one is missed, too. */
enum job_state job_get_state(const struct job *job, bool running, int64_t now_ms);
const char *job_state_word(enum job_state state);

#endif
