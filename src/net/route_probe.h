/* SPDX-License-Identifier: MIT */
/*
 * route_probe: tells an overloaded TLS server from one that has been replaced, without a handshake.
 *
 * A connection to a frozen primary stays open, even when a proxy or a changed host name already
 * sends new connections to the next primary.  A probe is a new connection that sends PING without
 * TLS, which a TLS server rejects at little cost.  An overloaded server serves its connections in
 * turn.  So if several probes in a row get a reaction while an older connection gets none, waiting
 * on that connection is pointless.
 */
#ifndef RLOCK_ROUTE_PROBE_H
#define RLOCK_ROUTE_PROBE_H

#include "util/loop.h"
#include "url/endpoint.h"
#include "net/socket.h"

struct route_probe {
	struct loop		*loop;
	const struct endpoint	*endpoint;
	void			(*overtaken)(void *arg);
	void			*arg;
	struct socket		*socket;	/* or NULL */
	bool			 has_sent;
	int			 reactions;
	int64_t			 quiet_until;	/* no probes before this time */
	struct loop_timer	 timer;
};

/* The loop calls `overtaken` when enough probes have got a reaction. */
void route_probe_init(struct route_probe *p, struct loop *loop, const struct endpoint *endpoint,
    void (*overtaken)(void *arg), void *arg);

/* Send a probe.  It replaces one that has no reaction yet, because that one may have gone to the
 * old server.  Does nothing if the server has recently proved to be slow. */
void route_probe_start(struct route_probe *p);

/* Forget all probes. */
void route_probe_cancel(struct route_probe *p);

/* Call this when the connection on which rlock waits for an answer has had an event.  This forgets
 * all probes.  If there were any, the server was only slow, so route_probe_start does nothing for a
 * while. */
void route_probe_stop(struct route_probe *p);

#endif
