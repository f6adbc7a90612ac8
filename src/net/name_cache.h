/* SPDX-License-Identifier: MIT */
/*
 * name_cache: remembers the newest addresses of each host name, for the whole process.  A lookup
 * stores its answer here even if nobody waits for it any more, so rlock gets through with a name
 * server that is always too slow.  The cache never takes the place of a lookup, and nothing in it
 * expires.  Any thread may call these functions.
 */
#ifndef RLOCK_NAME_CACHE_H
#define RLOCK_NAME_CACHE_H

#include <stdint.h>

#include "net/addresses.h"

/* Returns a number for the lookups of one attempt to connect, or -1 if there is no memory. */
int64_t name_cache_begin_round(const char *host);

/* Store an answer of that round.  It replaces those of earlier rounds, and adds to those of its
 * own.  It is ignored if a later round already has an answer. */
void name_cache_store(const char *host, int64_t round, const struct addresses *found);

/* Append the remembered addresses of the host, if any, to the list. */
void name_cache_recall(const char *host, int port, struct addresses *list);

#endif
