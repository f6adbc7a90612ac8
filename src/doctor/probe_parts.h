/* SPDX-License-Identifier: MIT */
/*
 * probe_parts: the state while one server is checked, and functions that only the
 * files probe*.c use.
 */
#ifndef RLOCK_PROBE_PARTS_H
#define RLOCK_PROBE_PARTS_H

#include "doctor/findings.h"
#include "doctor/checks.h"
#include "lock/query.h"
#include "run/client.h"

struct probe {
	struct client client;
	struct config cfg;
	char key[48];	/* the random name of a lock that nobody uses */
	struct facts facts;
	char *info, *cluster;	/* the answers to INFO and CLUSTER INFO */
	int permission;	/* which row of permissions_table is being checked */
	int setting;	/* which enum facts_setting is being read */
	int *signal;	/* set if a signal ends rlock */
};

/* Sends a Redis command, whose words end in NULL, and calls fn with the answer,
 * even if that is an error.  Returns 0, or -1 and a fault if there is no answer in
 * time, if fn returns -1, or if a signal ends rlock. */
int probe_ask_server(struct probe *x, const char *const *words, query_fn fn,
    void *arg, struct fault *fault);

/* Finds out which permissions the user lacks, and which commands the server does not
 * have, and stores both in x->facts. */
int probe_permissions(struct probe *x, struct fault *fault);

/* Asks the sentinels in the URL for the primary, and appends findings about them.
 * If a signal arrives that ends rlock, *signal is set to it. */
void probe_sentinels(const struct config *cfg, struct findings *out,
    int *signal);

#endif
