/* SPDX-License-Identifier: MIT */
/*
 * client: all that a run, or an action such as --status, needs to ask about one
 * lock: the lock, its backend, the identity of this process, and the loop.
 */
#ifndef RLOCK_CLIENT_H
#define RLOCK_CLIENT_H

#include <sys/types.h>

#include "util/fault.h"
#include "util/holder_token.h"
#include "util/log.h"
#include "util/loop.h"
#include "options/config.h"
#include "protocol/lease_times.h"
#include "protocol/outage.h"
#include "protocol/question.h"
#include "backend/backend.h"

struct client {
	const struct config	*cfg;
	struct log		 log;	/* for messages, which name only this client's lock */
	struct token_holder	 self;
	struct loop		*loop;
	bool			 shares_loop;
	struct lock		 lock;
	struct backend		*backend;
	int64_t			 first_asked_at; /* when the run asked for the first of its locks */
	struct outage		 outage;
	bool			 is_trial;	/* a test lock of --doctor: no command runs */
};

/* The settings in which a client differs from the command line's options.  All fields may be
 * zero. */
struct client_params {
	const char	*key;		/* instead of the first -k */
	/* --once, --every, --history and --fence do not apply to this lock. */
	bool		 is_extra_key;
	const struct endpoint *server;	/* instead of the servers of the options */
	pid_t		 pid;		/* the process ID in tokens, instead of rlock's own */
	bool		 can_stop;	/* the holder obeys --stop */
	/* The loop of another client with the same servers.  That client has
	 * checked their settings, and printed any warnings. */
	struct loop	*loop;
};

/* Set up a client, without sending anything.  cfg, and what params points to, have to outlive the
 * client.  Returns 0, or -1 and a fault.  Call client_destroy in both cases. */
int client_init(struct client *c, const struct config *cfg,
    const struct client_params *params, struct fault *fault);
void client_destroy(struct client *c);

/* Read the certificates and the key now, so that no client has to. */
void client_read_tls_files(const struct config *cfg);

/* Do the waiters of this lock hold back after an outage? */
bool client_can_hold_back(const struct client *c);

/* Translate a failure of the backend into an event for protocol/outage. */
enum outage_event client_outage_event(enum failure why);

/* The server has answered a holder with this error.  If the error keeps all runs from using the
 * lock, note an outage: the waiters then pause between their tries, and may miss the release. */
void client_note_holder_error(struct client *c, const struct fault *fault, bool is_releasing);

/* Returns the times of a lease that was granted or renewed by a request sent at sent_at. */
struct lease_times client_lease_times(const struct client *c, int64_t sent_at);

/* With several servers: warn once about each server that refuses rlock's requests, for example
 * because of a wrong password. */
void client_warn_about_servers(struct client *c);

#define CONNECTION_NAME_MAX 100

/* Write to out[CONNECTION_NAME_MAX] the name that the rlock with this host and process ID gives
 * its connections.  CLIENT LIST on the server shows these names. */
void client_format_connection_name(const char *host, int64_t pid, char *out);

#endif
