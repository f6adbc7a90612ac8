/* SPDX-License-Identifier: MIT */
#include "net/route_probe.h"

#include <errno.h>

#include "util/system.h"

/* This many probes have to get a reaction before the older connection counts as overtaken.  One
 * probe can overtake a request even on the same server, because Redis writes its replies at the end
 * of a pass through its event loop, and needs several passes for a handshake or a long script. */
#define REACTIONS_NEEDED 3

/* After a reaction, the older connection gets this much time to catch up. */
#define GAP_MS 100

/* A late answer on the older connection shows that the server is overloaded, not frozen.  The
 * probes of a few hundred runs would take half of the server's time, so they pause for this
 * long. */
#define QUIET_MS 15000

static void
close_probe(struct route_probe *p)
{
	loop_timer_clear(p->loop, &p->timer);
	socket_close(p->socket);
	p->socket = NULL;
	p->has_sent = false;
}

/* Count a reaction to a probe.  A probe that fails counts, too, since it gives no reason to keep
 * waiting on the older connection. */
static void
note_reaction(struct route_probe *p)
{
	close_probe(p);
	p->reactions++;
	loop_timer_set(p->loop, &p->timer, system_now_plus(GAP_MS));
}

static void
route_probe_on_ready(void *arg, short)
{
	static const char ping[] = "PING\r\n";
	struct route_probe *p = arg;
	char byte;

	/* socket_recv reports any error. */
	if (!p->has_sent)
		(void)socket_send(p->socket, ping, sizeof(ping) - 1);
	p->has_sent = true;

	if (socket_recv(p->socket, &byte, 1) != -1 || errno != EAGAIN)
		note_reaction(p);
}

static void
route_probe_on_failed(void *arg, const struct fault *)
{
	note_reaction(arg);
}

static void
route_probe_on_timer(void *arg)
{
	struct route_probe *p = arg;

	if (p->reactions < REACTIONS_NEEDED)
		route_probe_start(p);
	else
		p->overtaken(p->arg);
}

void
route_probe_init(struct route_probe *p, struct loop *loop, const struct endpoint *endpoint,
    void (*overtaken)(void *arg), void *arg)
{
	*p = (struct route_probe) {
		.loop = loop, .endpoint = endpoint, .overtaken = overtaken, .arg = arg
	};
	loop_timer_init(&p->timer, route_probe_on_timer, p);
}

void
route_probe_start(struct route_probe *p)
{
	static const struct socket_handlers handlers = { .ready = route_probe_on_ready,
		.failed = route_probe_on_failed };
	struct fault fault;

	if (system_now() < p->quiet_until)
		return;

	close_probe(p);
	p->socket = socket_open(p->loop, p->endpoint, NULL, &handlers, p, &fault);
	if (p->socket == NULL)
		note_reaction(p);
}

void
route_probe_cancel(struct route_probe *p)
{
	close_probe(p);
	p->reactions = 0;
}

void
route_probe_stop(struct route_probe *p)
{
	if (p->socket != NULL || p->reactions > 0)
		p->quiet_until = system_now_plus(QUIET_MS);
	route_probe_cancel(p);
}
