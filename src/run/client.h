/* SPDX-License-Identifier: MIT */
/*
 * client: a struct client contains everything that rlock needs to send requests about one lock:
 * the lock, its servers, and the event loop.  Runs use it, and so do actions such as --status.
 */
#ifndef RLOCK_CLIENT_H
#define RLOCK_CLIENT_H

#include <stdbool.h>

#include "util/fault.h"
#include "util/holder_token.h"
#include "util/loop.h"
#include "options/config.h"
#include "protocol/request.h"
#include "redis/quorum.h"
#include "process/front.h"

struct client {
	const struct config	*cfg;
	struct token_holder	 self;		/* the process whose host and ID go into tokens;
						   in a run, the one that the user has started */
	struct loop		*loop;
	bool			 shares_loop;	/* the loop belongs to another client */
	struct lock		 lock;
	struct quorum		*quorum;
};

/*
 * Prepare a client for the lock that cfg names, or for the name "" if it names none.  Nothing is
 * sent yet.  cfg has to outlive the client.
 *
 * front is NULL, or the front of this run: then tokens contain its process ID, since that is the
 * process that the user has started.
 *
 * loop is NULL, or the loop of another client with the same servers.  That client has already
 * checked the settings of the servers and printed any warnings, so this client does not.
 *
 * Returns 0, or -1 and a fault.  Call client_destroy in both cases.
 */
int client_init(struct client *c, const struct config *cfg, struct front *front,
    struct loop *loop, struct fault *fault);
void client_destroy(struct client *c);

/* With several servers: warn once about each server that refuses rlock's requests, for example
 * because of a wrong password. */
void client_report_refusing_servers(struct client *c);

#define CONNECTION_NAME_MAX 100

/* Write to out[CONNECTION_NAME_MAX] the name that the rlock with this host and process ID gives
 * its connections.  CLIENT LIST on the server shows these names. */
void client_format_connection_name(const char *host, int64_t pid, char *out);

#endif
