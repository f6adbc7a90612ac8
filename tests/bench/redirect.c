/* SPDX-License-Identifier: MIT */
/*
 * redirect: a library to be preloaded.  If the variable REDIRECT_6379 is set, an IPv4 connection
 * to port 6379 goes to the port in that variable instead, and likewise for other ports.  A relay
 * then also gets the connections to servers that a Sentinel or a cluster has announced.
 */
#undef _GNU_SOURCE /* with it, glibc declares connect(2) with a union */
#define _DEFAULT_SOURCE 1

#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static void
redirect(struct sockaddr_in *address)
{
	char name[sizeof("REDIRECT_65535")];
	const char *port;

	snprintf(name, sizeof(name), "REDIRECT_%d", ntohs(address->sin_port));
	port = getenv(name);
	if (port != NULL)
		address->sin_port = htons((uint16_t)atoi(port));
}

int
connect(int fd, const struct sockaddr *address, socklen_t size)
{
	struct sockaddr_in copy;

	if (address->sa_family != AF_INET)
		return (int)syscall(SYS_connect, fd, address, size);

	memcpy(&copy, address, sizeof(copy));
	redirect(&copy);
	return (int)syscall(SYS_connect, fd, &copy, sizeof(copy));
}
