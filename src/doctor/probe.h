/* SPDX-License-Identifier: MIT */
/*
 * probe: collects facts about a server for --doctor, and checks them.  The result of each check is
 * a finding.  Nothing is left on the server.
 */
#ifndef RLOCK_PROBE_H
#define RLOCK_PROBE_H

#include "util/fault.h"
#include "options/config.h"
#include "output/exit_status.h"
#include "doctor/findings.h"

/* What the report needs to know about a server, besides the findings. */
struct probe_result {
	/* The server's unique ID, or "".  It shows whether two URLs name the same server. */
	char	run_id[64];
	bool	lacks_acl;	/* the server cannot give a user permissions for channels */
};

/*
 * Checks one of the servers of cfg, appends the findings, and fills *result.
 *
 * Returns 0, or -1 with o->fault and a finding if the server can't be reached or refuses the login.
 * In a cluster, it checks each primary, and returns -1 only if that applies to all of them.
 * If a signal such as SIGTERM interrupts the checks, *o is OUTCOME_INTERRUPTED.
 */
int probe_server(const struct config *cfg, const struct endpoint *server,
    struct findings *out, struct probe_result *result, struct outcome *o);

/* Checks the sentinels of a sentinel:// URL, including whether they name the same primary, and
 * appends the findings.  If a signal such as SIGTERM interrupts this, *o is OUTCOME_INTERRUPTED. */
void probe_sentinels(const struct config *cfg, const struct endpoint *url,
    struct findings *out, struct outcome *o);

#endif
