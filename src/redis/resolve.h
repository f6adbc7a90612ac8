/* SPDX-License-Identifier: MIT */
/*
 * resolve: finds the addresses of a host in separate threads, so that a name server that
 * does not answer never delays a renewal, or the end of a command.
 */
#ifndef RLOCK_RESOLVE_H
#define RLOCK_RESOLVE_H

#include <netinet/in.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "util/fault.h"
#include "util/loop.h"

#define ADDRESSES_MAX 8

struct address {
	socklen_t	 len;
	union {
		struct sockaddr		sa;
		struct sockaddr_in	in;
		struct sockaddr_in6	in6;
		struct sockaddr_un	un;
	} u;
};

struct addresses {
	int		 count;		/* 0 to ADDRESSES_MAX */
	struct address	 at[ADDRESSES_MAX];
};

struct resolve;

/* Called with the addresses of the host.  If the lookup has failed, `found` is NULL, and `fault`
 * says why.  Both pointers are valid only during the call. */
typedef void (*resolve_fn)(void *arg, const struct addresses *found,
    const struct fault *fault);

/*
 * Find the addresses without a name server.  This works if host is an IPv4 or IPv6 address, or
 * "localhost", which is always this host (RFC 6761).  Returns false for other names.
 */
bool resolve_without_lookup(const char *host, int port, struct addresses *found);

/*
 * Start a thread that calls getaddrinfo(3).  If it has no result after 250 ms, two more threads ask
 * for IPv4 and IPv6 separately, in case the name server answers only one of these queries.  The
 * loop calls fn once.  In the list of addresses, IPv4 and IPv6 alternate.  Returns NULL and a fault
 * if the first thread cannot start.
 */
struct resolve *resolve_start(struct loop *loop, const char *host, int port,
    resolve_fn fn, void *arg, struct fault *fault);

/* Stop waiting for the addresses, and free r; fn will not be called.  A running thread ends by
 * itself later.  Do not call this from fn or afterward: r is already freed by then. */
void resolve_free(struct resolve *r);

#endif
