/* SPDX-License-Identifier: MIT */
/*
 * conflicts: finds options that cannot be combined, or that require another option.
 */
#ifndef RLOCK_CONFLICTS_H
#define RLOCK_CONFLICTS_H

#include "util/fault.h"
#include "options/config.h"

/* Returns 0, or -1 and a FAULT_USAGE for the first conflict. */
int conflicts_check(const struct config *cfg, struct fault *fault);

#endif
