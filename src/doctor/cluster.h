/* SPDX-License-Identifier: MIT */
/*
 * cluster: finds the primaries that --doctor has to check, and merges their findings into one list.
 */
#ifndef RLOCK_DOCTOR_CLUSTER_H
#define RLOCK_DOCTOR_CLUSTER_H

#include "commands/primaries.h"
#include "doctor/checks.h"
#include "doctor/trial.h"

struct cluster_primary {
	char		 name[DISCOVERY_HOST_MAX + 16];	/* HOST:PORT */
	char		 key[64];	/* an unused lock that this primary would store */
	struct endpoint	 server;
	struct trial	 trial;		/* points to `key`, `server` and `findings` */

	/* The caller fills in the rest, unless the primary is unreachable. */
	bool		 reached;
	struct facts	 facts;
	struct findings	 findings;
};

struct cluster {
	struct primaries	 all;
	/* The primaries that can store locks.  If --prefix has a hash tag, only one can. */
	struct cluster_primary	*at;
	int			 count;
};

/* Asks the servers of the URL t->server for the primaries, and derives a trial for each from t.
 * Returns 0, or -1 and sets t->outcome->fault.  Call cluster_destroy in both cases. */
int cluster_find(struct cluster *c, const struct trial *t);
void cluster_destroy(struct cluster *c);

/* Appends the findings of the primaries.  A finding that all reached primaries share appears once,
 * and any other names its primary.  A check that finds a fault on one primary is not reported as ok
 * for the rest. */
void cluster_merge_findings(const struct cluster *c, struct findings *out);

/* Appends a finding about one primary, with its name at the beginning of the text. */
void cluster_add_finding(const struct cluster_primary *p, enum finding_level level,
    const char *check, const char *text, struct findings *out);

#endif
