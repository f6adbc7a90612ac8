/* SPDX-License-Identifier: MIT */
/*
 * shard: --shard ID/N chooses one of N locks by the checksum of ID.
 */
#ifndef RLOCK_SHARD_H
#define RLOCK_SHARD_H

#include "options/config.h"

/* Appends ':' and the number of the chosen lock, 0 to N - 1, to cfg->key.  The argument ID/N is
 * split at its last '/'.  Returns 0, or -1 and a fault. */
int shard_append_number(struct config *cfg, struct fault *fault);

#endif
