/* SPDX-License-Identifier: MIT */
/*
 * resolve: getaddrinfo(3) blocks, so it runs in threads.  The threads share nothing with the loop
 * but a pipe and net/name_cache.  Each has its own copy of the host name and its own end of the
 * pipe, and writes one result, so rlock can stop waiting for a thread at any moment.
 *
 * getaddrinfo(3) asks for IPv4 and IPv6 addresses together, and waits for both answers.  Some name
 * servers never answer one of the two questions, so if there is no result after 250 ms, two more
 * threads ask for IPv4 and for IPv6 addresses alone.  They also give up on a name server sooner.
 */
#include "net/resolve.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <resolv.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/system.h"
#include "url/endpoint.h"
#include "net/name_cache.h"

/* If the first lookup takes longer than this, separate lookups for IPv4 and IPv6 start. */
#define SLOW_MS 250

/* Once the lookup for IPv4 or IPv6 has found addresses, the other one has this long to add its own,
 * since perhaps only one family works (RFC 8305, section 3). */
#define OTHER_FAMILY_MS 50

/* What a thread is to look up.  The thread frees it. */
struct lookup {
	int fd; /* the thread's own writing end of the pipe */
	int family;
	int64_t round;
	char host[];
};

struct result {
	int error;	 /* what getaddrinfo has returned; 0: success */
	int saved_errno; /* the cause, if error is EAI_SYSTEM */
	int family;
};

struct resolve {
	struct loop *loop;
	struct loop_watch watch;
	resolve_fn fn;
	void *arg;
	char *host;
	int64_t round;
	int writing_end;	       /* each thread gets a copy of this end of the pipe */
	int running;		       /* threads that have not written a result yet */
	struct loop_timer timer;       /* starts more threads if the first is slow */
	struct loop_timer found_timer; /* limits the wait for the other address family */
};

/* glibc waits 5 s for a dead name server before it asks the next one, which is longer than
 * --connect-timeout.  Make this thread wait 1 s.  musl asks all name servers at once. */
static void
shorten_resolver_timeout(void)
{
#ifdef __GLIBC__
	if (res_init() == 0)
		_res.retrans = 1;
#endif
}

static void
store_answer(const struct lookup *lookup, const struct addrinfo *list)
{
	struct addresses preferred = { .count = 0 }, others = { .count = 0 }, all = { .count = 0 };

	for (const struct addrinfo *a = list; a != NULL; a = a->ai_next)
		addresses_add(a->ai_family == list->ai_family ? &preferred : &others, a->ai_addr,
		    a->ai_addrlen);

	addresses_add_in_turn(&all, &preferred, &others);
	name_cache_store(lookup->host, lookup->round, &all);
}

static void *
lookup_thread(void *arg)
{
	struct lookup *lookup = arg;
	struct addrinfo hints = { .ai_family = lookup->family, .ai_socktype = SOCK_STREAM };
	struct addrinfo *list = NULL;
	struct result result = { .family = lookup->family };

	/* The first thread (AF_UNSPEC) keeps the system's timeout, so that it still gets the answer
	 * of a name server that is slow but works. */
	if (lookup->family != AF_UNSPEC)
		shorten_resolver_timeout();

	result.error = getaddrinfo(lookup->host, NULL, &hints, &list);
	result.saved_errno = errno;
	if (result.error == 0) {
		store_answer(lookup, list);
		freeaddrinfo(list);
	}

	/* If this fails because the pipe was closed, nobody wants the result any more. */
	while (write(lookup->fd, &result, sizeof(result)) == -1 && errno == EINTR)
		continue;
	close(lookup->fd);
	free(lookup);
	return NULL;
}

static void
free_and_report(struct resolve *r, const struct fault *fault)
{
	resolve_fn fn = r->fn;
	void *arg = r->arg;

	resolve_free(r);
	fn(arg, fault);
}

static void
resolve_on_found(void *arg)
{
	free_and_report(arg, NULL);
}

/* Read one thread's result.  The lookup fails only if all threads do. */
static void
resolve_on_result(void *arg, short)
{
	struct resolve *r = arg;
	bool has_found = r->found_timer.at != TIME_NEVER;
	struct result result;
	struct fault fault;

	/* If the pipe has an error, read reports it. */
	if (read(r->watch.fd, &result, sizeof(result)) != sizeof(result)) {
		if (errno == EAGAIN)
			return;
		result = (struct result) { .error = EAI_SYSTEM, .saved_errno = errno };
	}
	r->running--;

	if (has_found || (result.error == 0 && result.family == AF_UNSPEC))
		free_and_report(r, NULL);
	else if (result.error == 0)
		loop_timer_set(r->loop, &r->found_timer, system_now_plus(OTHER_FAMILY_MS));
	else if (r->running == 0) {
		fault_set(&fault, FAULT_UNAVAILABLE,
		    result.error == EAI_SYSTEM ? result.saved_errno : 0,
		    "cannot resolve the host name %.200s: %s", r->host, gai_strerror(result.error));
		endpoint_explain_long_host(r->host, &fault);
		free_and_report(r, &fault);
	}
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
	lookup->round = r->round;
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
resolve_start(struct loop *loop, const char *host, resolve_fn fn, void *arg, struct fault *fault)
{
	struct resolve *r = calloc(1, sizeof(*r));
	int ends[2], error = ENOMEM;

	if (r == NULL)
		goto out;
	if ((r->host = strdup(host)) == NULL)
		goto out;
	if ((r->round = name_cache_begin_round(host)) == -1)
		goto out;
	if (system_avoid_nss_modules() == -1)
		goto out;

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
	loop_timer_init(&r->found_timer, resolve_on_found, r);
	loop_timer_init(&r->timer, resolve_start_more_lookups, r);
	loop_timer_set(loop, &r->timer, system_now_plus(SLOW_MS));
	return r;

out:
	fault_set(fault, FAULT_SYSTEM, error, "cannot start resolving the host name %.200s", host);
	if (r != NULL)
		free(r->host);
	free(r);
	return NULL;
}

void
resolve_free(struct resolve *r)
{
	if (r == NULL)
		return;

	int fd = r->watch.fd;
	loop_timer_clear(r->loop, &r->timer);
	loop_timer_clear(r->loop, &r->found_timer);
	loop_watch_remove(r->loop, &r->watch);
	close(fd);
	close(r->writing_end);
	free(r->host);
	free(r);
}
