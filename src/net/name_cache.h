/* SPDX-License-Identifier: MIT */
/*
 * name_cache: remembers the newest addresses of each host name, for the whole process.  A lookup
 * stores its answer here even if nobody waits for it any more, so a later try can connect even if
 * the name server is always too slow.  The cache never takes the place of a lookup, and nothing in
 * it expires.  Any thread may call these functions.
 */
#ifndef RLOCK_NAME_CACHE_H
#define RLOCK_NAME_CACHE_H

#include <stdint.h>

#include "net/addresses.h"

/* Begin a round, that is, the lookups of the host for one attempt to connect.  Returns the number
 * of the round, or -1 if there is no memory. */
int64_t name_cache_begin_round(const char *host);

/* Store the addresses that a lookup of this round has found.  They replace the addresses from
 * earlier rounds, and add to those from the same round.  They are ignored if a later round has
 * already stored some. */
void name_cache_store(const char *host, int64_t round, const struct addresses *found);

/* Append the remembered addresses of the host, if any, to the list. */
void name_cache_recall(const char *host, int port, struct addresses *list);

#endif
