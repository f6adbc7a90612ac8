/* SPDX-License-Identifier: MIT */
/*
 * socket: a stream of bytes to a server.  It finds the addresses of the server, connects to
 * the one that answers first, and uses TLS if the URL says so.  No function blocks, and the
 * command that rlock runs does not inherit the socket.
 */
#ifndef RLOCK_SOCKET_H
#define RLOCK_SOCKET_H

#include <sys/types.h>

#include "util/fault.h"
#include "util/loop.h"
#include "url/endpoint.h"
#include "net/tls.h"

struct socket;

struct socket_handlers {
	/* The socket has connected, or can receive, or can send (see socket_want_write).  With TLS,
	 * this handler is not called before the handshake is done. */
	loop_fd_fn ready;
	/* The socket could not connect.  This handler has to call socket_close.  Otherwise the
	 * loop may call a handler again. */
	void	(*failed)(void *arg, const struct fault *fault);
};

/*
 * Start to connect.  tls is NULL for a connection without TLS.
 *
 * Each socket looks the host up again, since the name may have moved.  It falls back on the
 * addresses in net/name_cache if the lookup fails, cannot start, or takes more than 250 ms.
 *
 * No handler is called before socket_open returns.  Returns NULL and a fault if it cannot start to
 * connect.
 */
struct socket *socket_open(struct loop *loop, const struct endpoint *endpoint,
    const struct tls_options *tls, const struct socket_handlers *handlers, void *arg,
    struct fault *fault);

/* Close the socket.  No handler is called any more.  s may be NULL. */
void socket_close(struct socket *s);

/*
 * Like send(2) and recv(2).  They return the number of bytes, 0 at the end of the stream, or -1
 * and errno.  EAGAIN means that the call would block, or that the socket is not connected yet.
 * Any other error means that the connection is broken.  Sending may work before `ready` is
 * called, since connecting to a server on the same host takes no time.
 */
ssize_t socket_send(struct socket *s, const void *data, size_t len);
ssize_t socket_recv(struct socket *s, void *data, size_t cap);

/* Has the other host accepted the connection, and acknowledged all that was sent?  If that host
 * dies now, the keepalive probes break the connection. */
bool socket_is_acknowledged(const struct socket *s);

/* If some bytes from socket_send have not left this host yet, makes socket_close discard them, and
 * returns true.  Otherwise the kernel would go on sending them for minutes after the close.  Always
 * false for a Unix socket. */
bool socket_discard_unsent(struct socket *s);

/* Is a lookup under way, with no address to try in the meantime? */
bool socket_waits_for_dns(const struct socket *s);

/* Call this if a request has timed out before any of it could be sent.  Returns a text for the
 * error message, which says whether DNS, connecting or the TLS handshake took too long. */
const char *socket_connect_timeout_reason(const struct socket *s);

/* Why the connection broke, if socket_send or socket_recv has failed with EPROTO.  NULL if TLS has
 * not failed or is not used. */
const struct fault *socket_tls_fault(const struct socket *s);

/* If want is set, `ready` is also called when bytes can be sent.  With TLS, want is ignored: it
 * counts as set if encrypted bytes are still waiting to be sent. */
void socket_want_write(struct socket *s, bool want);

#endif
