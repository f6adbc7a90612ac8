/* SPDX-License-Identifier: MIT */
/*
 * status_merge: makes one status of a lock from the statuses that several independent servers
 * report.  Two servers agree if they name the same first holder, or if both have no holder and the
 * same type of key.
 */
#ifndef RLOCK_STATUS_MERGE_H
#define RLOCK_STATUS_MERGE_H

#include "util/fault.h"
#include "options/config.h"
#include "protocol/lock_status.h"

struct status_merge {
	int			  count;	/* all servers, even if they have not answered */
	const struct lock_status *statuses[CONFIG_SERVERS_MAX];	/* NULL: no answer */
};

bool status_merge_has_majority(const struct status_merge *m);

/* Replaces *status with the merged status.  Returns 0, or -1 and a fault if there is no memory.
 * The caller has to call lock_status_destroy in both cases. */
int status_merge_build(const struct status_merge *m, struct lock_status *status,
    struct fault *fault);

#endif
