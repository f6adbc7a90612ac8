/* SPDX-License-Identifier: MIT */
/*
 * notify_holders: notifies the processes whose lock --break has released.
 *
 * Such a process notices the loss at its next renewal, up to a third of the lease later.  To notify
 * it at once, rlock makes the server close its connections.  The process then connects again and
 * tries to renew.  The connections are found by their name, rlock:HOST:PID.  If another process has
 * the same name, its connections are closed too, which is harmless: it connects again.
 */
#ifndef RLOCK_NOTIFY_HOLDERS_H
#define RLOCK_NOTIFY_HOLDERS_H

#include <stdbool.h>

#include "util/holder_token.h"
#include "run/client.h"

/* A process that held the lock on one server.  With several servers, there is an entry for each
 * server on which the process held it. */
struct former_holder {
	char token[TOKEN_MAX]; /* the holder's token, cut off if it does not fit */
	/* The name of its connections, or "" if this is not known. */
	char connection_name[CONNECTION_NAME_MAX];
	int server;    /* on which server it held the lock: an index into the list of URLs */
	bool notified; /* the server has closed a connection of this process */
	bool printed;  /* --break has already shown this holder to the user */
};

/* Notifies those of the `count` former holders that held the lock on `server`.  client and cfg must
 * be set up for that server alone.  This never fails: a holder that is not notified notices the
 * loss at its next renewal.  If a signal interrupts the function, its number is stored in
 * *signal. */
void notify_holders(struct client *client, const struct config *cfg,
    struct former_holder *holders, size_t count, int server, int *signal);

#endif
