/* SPDX-License-Identifier: MIT */
/*
 * addresses: a list of the addresses of one server, in the order in which to try them.
 */
#ifndef RLOCK_ADDRESSES_H
#define RLOCK_ADDRESSES_H

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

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

/* Append a socket address, unless the list has it already, or is full. */
void addresses_add(struct addresses *list, const void *address, socklen_t len);

/* Append the addresses of both lists in turn, so that rlock soon tries IPv4 if IPv6 does not work,
 * or the other way around (RFC 8305, section 4). */
void addresses_add_in_turn(struct addresses *list, const struct addresses *first,
    const struct addresses *second);

/* The list must have only IPv4 and IPv6 addresses. */
void addresses_set_port(struct addresses *list, int port);

/* Fill an empty list without a name server.  This works if host is an IPv4 or IPv6 address, or
 * "localhost", which is always this host (RFC 6761).  Returns false for other names. */
bool addresses_parse(struct addresses *list, const char *host, int port);

#endif
