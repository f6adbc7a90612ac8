/* SPDX-License-Identifier: MIT */
/*
 * probe: collects facts about a server for --doctor, and checks them.  The result of each check is
 * a finding.  Nothing is changed on the server.
 */
#ifndef RLOCK_PROBE_H
#define RLOCK_PROBE_H

#include <stdbool.h>

#include "util/fault.h"
#include "options/config.h"
#include "output/exit_status.h"
#include "doctor/findings.h"

#define PROBE_RUN_ID_MAX 64

/*
 * Checks one of the servers of cfg, and appends the findings.  run_id is set to the server's unique
 * ID from INFO, or to "", so that the caller can notice two URLs that name the same server.
 *
 * Returns 0, or -1 with o->fault and a finding if the server can't be reached or refuses the login.
 * If a signal such as SIGTERM interrupts the checks, *o is OUTCOME_INTERRUPTED.
 */
int probe_server(const struct config *cfg, const struct endpoint *server,
    struct findings *out, char run_id[PROBE_RUN_ID_MAX], struct outcome *o);

/* Checks the sentinels of a sentinel:// URL, and appends the findings.  If a signal such as SIGTERM
 * interrupts the checks, *o is OUTCOME_INTERRUPTED. */
void probe_sentinels(const struct config *cfg, const struct endpoint *url,
    struct findings *out, struct outcome *o);

#endif
