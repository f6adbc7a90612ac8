/* SPDX-License-Identifier: MIT */
/*
 * complete: fills in what follows from the options that were read: the time of a job's start, the
 * defaults that depend on other options, the name with --shard, the command for -c, and the server.
 */
#ifndef RLOCK_COMPLETE_H
#define RLOCK_COMPLETE_H

#include "options/config.h"

/* The options have not been checked yet, so any of them may be missing or wrong.  Returns 0, or -1
 * and a fault if there is no memory, or if the schedule has no time for this start. */
int complete_config(struct config *cfg, struct fault *fault);

/* The part of complete_config that sets the timeouts, the lease and the limits of a job. */
void complete_defaults(struct config *cfg);

#endif
