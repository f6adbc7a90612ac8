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
 * appends the findings.  `several` tells whether the user has given several servers.
 * run_id is set to a text that differs for each server, or "" if the server does not answer INFO.
 *
 * Returns 0, or -1 with a fault and a finding if the server can't be reached or
 * refuses the login.  If a signal arrives that ends rlock, *signal is set to it.
 */
int probe_server(const struct config *cfg, bool several, struct findings *out,
    char run_id[PROBE_RUN_ID_MAX], int *signal, struct fault *fault);

#endif
