/* SPDX-License-Identifier: MIT */
/*
 * abilities: what each backend has to offer.  An option names what it needs in its row of
 * options/option_table.c, and rlock refuses it if the backend lacks that.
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

/* Returns 0, or -1 and a FAULT_USAGE if an option needs what that backend lacks. */
int abilities_check_options(const struct config *cfg, struct fault *fault);

#endif
