/* SPDX-License-Identifier: MIT */
/*
 * probe_parts: the state while --doctor checks one server, and functions that only the
 * files probe*.c use.
 */
#ifndef RLOCK_PROBE_PARTS_H
#define RLOCK_PROBE_PARTS_H

#include "doctor/findings.h"
#include "doctor/checks.h"
#include "commands/query.h"
#include "run/client.h"

struct probe {
	struct client client;
	struct config cfg;
	char key[48];	/* a random lock name, so that the checks touch no real lock */
	struct facts facts;
	char *info, *cluster;	/* the answers to INFO and CLUSTER INFO */
	int permission;	/* the index in permissions_table of the Redis command being tried */
	int setting;	/* the index in facts.setting of the server setting being read */
	int *signal;	/* gets the number of a signal that ends rlock */
};

/* Sends the Redis command in the NULL-terminated array `words`, and calls fn with the answer, even
 * if that is an error.  Returns 0, or -1 and a fault if there is no answer in time, if fn returns
 * -1, or if a signal ends rlock. */
int probe_ask_server(struct probe *x, const char *const *words, query_fn fn,
    void *arg, struct fault *fault);

/* Tries the Redis commands that rlock needs.  Stores in x->facts which of them the Redis user may
 * not run, and which the server does not have.  Returns 0, or -1 and a fault. */
int probe_permissions(struct probe *x, struct fault *fault);

/* Asks each sentinel in the URL which server is the primary, and appends to *out what --doctor
 * reports about the sentinels.  If a signal ends rlock, *signal gets its number. */
void probe_sentinels(const struct config *cfg, struct findings *out,
    int *signal);

#endif
