/* SPDX-License-Identifier: MIT */
/*
 * resolve: finds the addresses of a host in separate threads, so that a name server that
 * does not answer never delays a renewal, or the end of a command.
 */
#ifndef RLOCK_RESOLVE_H
#define RLOCK_RESOLVE_H

#include "util/fault.h"
#include "util/loop.h"

struct resolve;

/* The lookup has ended.  If `fault` is NULL, net/name_cache has the addresses.  The fault is valid
 * only during the call. */
typedef void (*resolve_fn)(void *arg, const struct fault *fault);

/* Start to look up the host.  The loop calls fn once.  Returns NULL and a fault if no thread can
 * start. */
struct resolve *resolve_start(struct loop *loop, const char *host, resolve_fn fn, void *arg,
    struct fault *fault);

/* Stop waiting for the addresses, and free r; fn will not be called.  A running thread still stores
 * its answer.  Do not call this from fn or afterward: r is already freed by then. */
void resolve_free(struct resolve *r);

#endif
