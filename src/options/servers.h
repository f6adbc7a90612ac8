/* SPDX-License-Identifier: MIT */
/*
 * servers: complete the list of servers, with the default server and the passwords,
 * and check it.
 */
#ifndef RLOCK_SERVERS_H
#define RLOCK_SERVERS_H

#include <stdbool.h>

#include "util/fault.h"
#include "options/config.h"

/*
 * Adds the default server if none is given, sets the passwords, and checks that
 * the options can be used with these servers.  check_options_and_complete calls this function
 * after its other checks.  Returns 0, or -1 and a fault.
 */
int servers_complete_and_check(struct config *cfg, struct fault *fault);

/* Whether at least one server uses TLS. */
bool servers_use_tls(const struct config *cfg);

#endif
