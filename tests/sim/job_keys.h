/* SPDX-License-Identifier: MIT */
/*
 * job_keys: reads what a server's data say about a job.  `lock` is the key of its lock.
 */
#ifndef SIM_JOB_KEYS_H
#define SIM_JOB_KEYS_H

#include "runs.h"
#include "store.h"

/* Returns the lock's key of this kind, such as "runs", or NULL. */
const struct object *job_keys_find(struct store *, const char *kind, const struct text *lock);

/* Do both have the same content and expiry?  Either may be NULL. */
bool job_keys_are_equal(const struct object *, const struct object *);

bool job_keys_is_held_back(struct store *, const struct text *lock);

/* Returns the first field with this name in the job's record (src/scripts/job_record.lua).  Its
 * length is 0 if there is none. */
struct text job_keys_read_field(struct store *, const struct text *lock, const char *name);

/* Returns the run whose token is in that field, or NULL. */
const struct run *job_keys_find_run(struct store *, const struct text *lock, const char *name);

#endif
