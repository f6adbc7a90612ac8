/* SPDX-License-Identifier: MIT */
/*
 * probe: collects facts about a server for --doctor, and checks them.  The result of each check is
 * a finding.  Nothing is changed on the server.
 */
#ifndef RLOCK_PROBE_H
#define RLOCK_PROBE_H

#include <stdbool.h>

#include "util/fault.h"
#include "doctor/findings.h"
#include "options/config.h"

#define PROBE_RUN_ID_MAX 64

/*
 * Checks the one server in cfg, and the sentinels if its URL is sentinel://, and
 * appends the findings.  `several` means that the server is one of several that vote, which makes
 * the check of its persistence stricter.  run_id is set to the server's unique ID from INFO, or to
 * "", so that the caller can notice two URLs that name the same server.
 *
 * Returns 0, or -1 with a fault and a finding if the server can't be reached or
 * refuses the login.  If a signal such as SIGTERM interrupts the checks, *signal is set to it.
 */
int probe_server(const struct config *cfg, bool several, struct findings *out,
    char run_id[PROBE_RUN_ID_MAX], int *signal, struct fault *fault);

#endif
