/* SPDX-License-Identifier: MIT */
/*
 * abilities: the features that each backend supports.  Each row of option_table lists the abilities
 * that its option needs, and rlock refuses the option if the backend lacks any of them.
 */
#ifndef RLOCK_ABILITIES_H
#define RLOCK_ABILITIES_H

#include "util/fault.h"
#include "options/config.h"
#include "options/option_table.h"

#define ABILITIES_OF_LOCAL	HAS_ONE_PLACE
#define ABILITIES_OF_MAJORITY	HAS_SERVER
#define ABILITIES_OF_SERVER	(HAS_SERVER | HAS_ONE_PLACE | HAS_QUEUE | HAS_COUNTER | \
				HAS_JOBS | HAS_REPLICAS)

/* The abilities of the backend that the URLs name. */
unsigned int abilities_of_config(const struct config *cfg);

/* Does --list work with these URLs?  A message must not suggest it otherwise. */
bool abilities_allow_list(const struct config *cfg);

/* Returns 0, or -1 and a FAULT_USAGE if an option needs an ability that the backend lacks. */
int abilities_check_options(const struct config *cfg, struct fault *fault);

/* Is this -s with several servers?  Several servers have no shared locks, so such a run works only
 * if it joins another run's lock, which is not known until it starts.  If it cannot join,
 * abilities_refuse_shared_lock sets a FAULT_USAGE, and returns -1.  If the run has a token to join,
 * but its outer run has already gone, it takes the lock exclusively. */
bool abilities_share_only_turns(const struct config *cfg);
int abilities_refuse_shared_lock(const struct config *cfg, struct fault *fault);

#endif
