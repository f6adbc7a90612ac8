/* SPDX-License-Identifier: MIT */
/*
 * option_value: parse the value of one option and store it in struct config.
 */
#ifndef RLOCK_OPTION_VALUE_H
#define RLOCK_OPTION_VALUE_H

#include "options/config.h"
#include "options/option_table.h"

/*
 * Parses the value of the option that `def` describes, and stores it in *cfg.  A string is not
 * copied, so it has to outlive *cfg.  If the option has no argument, `value` is ignored.  `name`
 * says where the value comes from, such as "option --ttl" or "RLOCK_TTL".  Returns 0, or -1 and a
 * fault whose text begins with `name`.
 */
int option_value_set(struct config *cfg, const struct option_def *def,
    const char *name, const char *value, struct fault *fault);

#endif
