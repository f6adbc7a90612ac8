/* SPDX-License-Identifier: MIT */
/*
 * job_start: finds out whether a job with several locks may start its command.
 *
 * The job's record is stored with the lock of the first -k, and the normal request for that lock
 * checks the record and stores the start.  That is not enough if the run needs other locks, too:
 * - While another lock is busy, the run asks whether the job is already done, so that it does not
 *   wait in vain (job_start_ask_if_done).
 * - If the run gets another lock after the job's lock, it stores the start only then
 *   (job_start_request).
 */
#ifndef RLOCK_JOB_START_H
#define RLOCK_JOB_START_H

#include <stdint.h>

#include "protocol/question.h"
#include "output/exit_status.h"
#include "lock/client.h"
#include "lock/lease.h"

/* The result of job_start_ask_if_done.  `skip` is NULL if the job is due, or if the request has
 * failed.  The handler has to call job_start_stop_asking, once it no longer needs `skip`. */
typedef void (*job_start_fn)(void *arg, const struct skip *skip);

/* The caller sets the fields up to `arg`, and zeroes the rest. */
struct job_start {
	struct client		*client;	/* of the job's lock */
	const char		*key;		/* the name of that lock */
	struct outcome		*outcome;
	job_start_fn		 fn;
	void			*arg;

	bool			 is_asking;	/* job_start_ask_if_done is using the connection */
	bool			 is_waiting;	/* the run waits for another lock in the meantime */
	struct acquire_args	 if_done;	/* the arguments that job_start_ask_if_done sends */

	/* The command has to wait for the answer to job_start_request. */
	bool			 is_starting;
	int64_t			 starting_at;	/* when job_start_request was called */
};

/*
 * With --once or --every, ask the server whether the job is already done.  Returns whether fn will
 * be called.  The run must neither hold the job's lock nor wait for it, because this uses the
 * connection of that lock.
 *
 * is_waiting says whether the run waits for another lock.  If so, and a job with --every is due, fn
 * is called only if that changes, or if the connection breaks.
 */
bool job_start_ask_if_done(struct job_start *j, bool is_waiting);

/* Close the connection of job_start_ask_if_done, if it is open.  fn is not called after this. */
void job_start_stop_asking(struct job_start *j);

/* The run has all its locks, so ask the server to start the job.  The job may have been paused
 * since the run got its lock, so the command has to wait for the answer.  `lease` belongs to the
 * job's lock, and reports the answer as an event. */
void job_start_request(struct job_start *j, struct lease *lease);

/* Handle LEASE_STARTED, LEASE_SKIPPED or LEASE_NOT_STARTED.  Returns false if the run has to end
 * without its command, and notes the reason in the outcome.  has_found_busy says whether the run
 * has had to wait for a lock. */
bool job_start_handle_result(struct job_start *j, const struct lease *lease, enum lease_event event,
    bool has_found_busy);

/* The job's lock has a new lease, so no answer to an earlier job_start_request will come. */
void job_start_forget_request(struct job_start *j);

/* Note in the outcome that the server does not let the job start, and why. */
void job_start_note_skip(const struct job_start *j, const struct skip *skip);

#endif
