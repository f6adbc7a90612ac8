/* SPDX-License-Identifier: MIT */
/*
 * resolve: getaddrinfo(3) blocks, so it runs in threads.  The threads share nothing with the loop
 * but a pipe.  Each has its own copy of the host name and its own end of the pipe, and writes one
 * result, so rlock can stop waiting for a thread at any moment, without ending it.
 *
 * getaddrinfo(3) asks for IPv4 and IPv6 addresses together, and waits for both answers.  Some name
 * servers never answer one of the two questions, so if there is no result after 250 ms, two more
 * threads ask for IPv4 and for IPv6 addresses alone.  The first result with an address counts.
 */
#include "redis/resolve.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#if defined(RLOCK_STATIC) && defined(__GLIBC__)
#include <nss.h>
#endif

#include "util/system.h"

/* If the first lookup takes longer than this, separate lookups for IPv4 and IPv6 start. */
#define SLOW_MS 250

/* What a thread is to look up.  The thread frees it. */
struct lookup {
	int fd; /* the thread's own writing end of the pipe */
	int family;
	int port;
	char host[];
};

struct result {
	int error;	 /* what getaddrinfo has returned; 0: success */
	int saved_errno; /* the cause, if error is EAI_SYSTEM */
	struct addresses found;
};

/* The kernel writes up to this many bytes to a pipe in one piece.  So the results of two threads
 * never mix. */
_Static_assert(sizeof(struct result) <= 4096, "result fits in PIPE_BUF");

struct resolve {
	struct loop *loop;
	struct loop_watch watch;
	resolve_fn fn;
	void *arg;
	char *host;
	int port;
	int writing_end;	 /* each thread gets a copy of this end of the pipe */
	int running;		 /* threads that have not written a result yet */
	struct loop_timer timer; /* starts more threads if the first is slow */
};

static void
add_ipv4(struct addresses *out, uint32_t ip, int port)
{
	struct address *a = &out->at[out->count++];

	memset(a, 0, sizeof(*a));
	a->len = sizeof(a->u.in);
	a->u.in.sin_family = AF_INET;
	a->u.in.sin_port = htons((uint16_t)port);
	a->u.in.sin_addr.s_addr = ip;
}

static void
add_ipv6(struct addresses *out, const struct in6_addr *ip, unsigned int zone, int port)
{
	struct address *a = &out->at[out->count++];

	memset(a, 0, sizeof(*a));
	a->len = sizeof(a->u.in6);
	a->u.in6.sin6_family = AF_INET6;
	a->u.in6.sin6_port = htons((uint16_t)port);
	a->u.in6.sin6_addr = *ip;
	a->u.in6.sin6_scope_id = zone;
}

bool
resolve_without_lookup(const char *host, int port, struct addresses *out)
{
	const char *zone = strchr(host, '%');
	int bare_len = zone == NULL ? INET6_ADDRSTRLEN : (int)(zone - host);
	char bare[INET6_ADDRSTRLEN + 1];
	struct in6_addr ip6;
	struct in_addr ip;
	unsigned int index = 0;

	out->count = 0;
	if (inet_pton(AF_INET, host, &ip) == 1) {
		add_ipv4(out, ip.s_addr, port);
		return true;
	}

	if (strcasecmp(host, "localhost") == 0 || strcasecmp(host, "localhost.") == 0) {
		add_ipv4(out, htonl(INADDR_LOOPBACK), port);
		add_ipv6(out, &in6addr_loopback, 0, port);
		return true;
	}

	snprintf(bare, sizeof(bare), "%.*s", bare_len, host);
	if (inet_pton(AF_INET6, bare, &ip6) != 1)
		return false;

	if (zone != NULL) {
		index = if_nametoindex(zone + 1);
		if (index == 0)
			index = (unsigned int)atoi(zone + 1);
	}
	add_ipv6(out, &ip6, index, port);
	return true;
}

/* Copy the addresses, IPv4 and IPv6 in turn, so that rlock tries the other family soon if one
 * does not work (RFC 8305, section 4). */
static void
interleave_families(const struct addrinfo *list, int port, struct addresses *out)
{
	const struct addrinfo *next[2] = { list, list };
	int first = list->ai_family == AF_INET ? 0 : 1;
	int families[2] = { AF_INET, AF_INET6 };
	int turn, dry = 0;

	for (turn = first; out->count < ADDRESSES_MAX && dry < 2; turn = !turn) {
		while (next[turn] != NULL && next[turn]->ai_family != families[turn])
			next[turn] = next[turn]->ai_next;
		if (next[turn] == NULL) {
			dry++;
			continue;
		}

		dry = 0;
		if (turn == 0)
			add_ipv4(out,
			    ((const struct sockaddr_in *)(const void *)next[turn]->ai_addr)
				->sin_addr.s_addr,
			    port);
		else {
			const struct sockaddr_in6 *six = (const void *)next[turn]->ai_addr;

			add_ipv6(out, &six->sin6_addr, six->sin6_scope_id, port);
		}
		next[turn] = next[turn]->ai_next;
	}
}

static void *
lookup_thread(void *arg)
{
	struct lookup *lookup = arg;
	struct addrinfo hints = { .ai_family = lookup->family, .ai_socktype = SOCK_STREAM };
	struct addrinfo *list = NULL;
	struct result result;

	memset(&result, 0, sizeof(result));
	result.error = getaddrinfo(lookup->host, NULL, &hints, &list);
	result.saved_errno = errno;
	if (result.error == 0) {
		interleave_families(list, lookup->port, &result.found);
		freeaddrinfo(list);
	}

	/* If this fails because the pipe was closed, nobody wants the result any more. */
	while (write(lookup->fd, &result, sizeof(result)) == -1 && errno == EINTR)
		continue;
	close(lookup->fd);
	free(lookup);
	return NULL;
}

/* Read one thread's result.  If it has an address, or is the last one, free r and call r->fn. */
static void
resolve_on_result(void *arg, short revents)
{
	struct resolve *r = arg;
	struct result result;
	struct fault fault;
	resolve_fn fn = r->fn;
	void *fn_arg = r->arg;
	ssize_t n;

	(void)revents; /* if the pipe has an error, read reports it */
	n = read(r->watch.fd, &result, sizeof(result));
	if (n == -1 && errno == EAGAIN)
		return;
	/* This thread has found no address, but another one may still do so. */
	if (n == sizeof(result) && result.found.count == 0 && --r->running > 0)
		return;

	if (n != sizeof(result))
		fault_set(&fault, FAULT_UNAVAILABLE, 0, "can't resolve the host name %.200s",
		    r->host);
	else if (result.error != 0 || result.found.count == 0) {
		int error = result.error == EAI_SYSTEM ? result.saved_errno : 0;
		const char *why = "it has no address";

		if (result.error != 0)
			why = gai_strerror(result.error);
		fault_set(&fault, FAULT_UNAVAILABLE, error,
		    "can't resolve the host name %.200s: %s", r->host, why);
	} else {
		resolve_free(r);
		fn(fn_arg, &result.found, NULL);
		return;
	}

	resolve_free(r);
	fn(fn_arg, NULL, &fault);
}

/* Start a thread that looks up the addresses of this family.  Returns 0 or an errno. */
static int
start_lookup(struct resolve *r, int family)
{
	struct lookup *lookup = malloc(sizeof(*lookup) + strlen(r->host) + 1);
	pthread_attr_t attr;
	pthread_t thread;
	int error = ENOMEM;

	if (lookup == NULL)
		return error;
	lookup->family = family;
	lookup->port = r->port;
	strcpy(lookup->host, r->host);

	if ((lookup->fd = fcntl(r->writing_end, F_DUPFD_CLOEXEC, 0)) == -1)
		error = errno;
	else if ((error = pthread_attr_init(&attr)) == 0) {
		pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
		/* The loop has blocked the signals that it reads, and the thread inherits that
		 * mask.  So these signals are never delivered to the thread. */
		error = pthread_create(&thread, &attr, lookup_thread, lookup);
		pthread_attr_destroy(&attr);
	}
	if (error == 0) {
		r->running++;
		return 0;
	}

	if (lookup->fd != -1)
		close(lookup->fd);
	free(lookup);
	return error;
}

static void
resolve_start_more_lookups(void *arg)
{
	struct resolve *r = arg;

	/* Ignore a failure to start these threads: the first lookup is still running. */
	(void)start_lookup(r, AF_INET);
	(void)start_lookup(r, AF_INET6);
}

struct resolve *
resolve_start(struct loop *loop, const char *host, int port, resolve_fn fn, void *arg,
    struct fault *fault)
{
	struct resolve *r = calloc(1, sizeof(*r));
	int ends[2], error = ENOMEM;

	if (r == NULL)
		goto out;
	if ((r->host = strdup(host)) == NULL)
		goto out;
#if defined(RLOCK_STATIC) && defined(__GLIBC__)
	/* These two are part of glibc.  Any other source in nsswitch.conf would
	 * load a module that was built for the system's own libc. */
	if (__nss_configure_lookup("hosts", "files dns") == -1)
		goto out;
#endif

	if (pipe2(ends, O_CLOEXEC) == -1) {
		error = errno;
		goto out;
	}
	/* The loop must not block when it reads the pipe.  The threads may block when they
	   write. */
	fcntl(ends[0], F_SETFL, O_NONBLOCK);

	r->loop = loop;
	r->fn = fn;
	r->arg = arg;
	r->port = port;
	r->writing_end = ends[1];
	r->watch = (struct loop_watch) {
		.fd = ends[0], .events = POLLIN, .fn = resolve_on_result, .arg = r
	};

	if ((error = start_lookup(r, AF_UNSPEC)) != 0) {
		close(ends[0]);
		close(ends[1]);
		goto out;
	}

	loop_watch_add(loop, &r->watch);
	loop_timer_init(&r->timer, resolve_start_more_lookups, r);
	loop_timer_set(loop, &r->timer, system_now_plus(SLOW_MS));
	return r;

out:
	fault_set(fault, FAULT_SYSTEM, error, "can't start resolving the host name %.200s", host);
	if (r != NULL)
		free(r->host);
	free(r);
	return NULL;
}

void
resolve_free(struct resolve *r)
{
	int fd;

	if (r == NULL)
		return;

	fd = r->watch.fd;
	loop_timer_clear(r->loop, &r->timer);
	loop_watch_remove(r->loop, &r->watch);
	close(fd);
	close(r->writing_end);
	free(r->host);
	free(r);
}
