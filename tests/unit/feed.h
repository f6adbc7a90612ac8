/* SPDX-License-Identifier: MIT */
/*
 * feed: replies for the unit tests, made of RESP text by the very resp that
 * reads the server's.
 */
#ifndef RLOCK_FEED_H
#define RLOCK_FEED_H

#include <hiredis/hiredis.h>
#include <stdlib.h>
#include <string.h>

#include "protocol/reply.h"

/*
 * The reply in these len bytes, NULL (not a nil) when there is none, or not a
 * whole one.  feed_free frees it.
 */
static inline struct reply *
feed_bytes(const char *text, size_t len)
{
	redisReader *reader = redisReaderCreate();
	void *reply = NULL;

	if (reader == NULL)
		return NULL;
	if (redisReaderFeed(reader, text, len) != REDIS_OK ||
	    redisReaderGetReply(reader, &reply) != REDIS_OK)
		reply = NULL;
	redisReaderFree(reader);
	return reply;
}

static inline struct reply *
feed(const char *text)
{
	return feed_bytes(text, strlen(text));
}

static inline void
feed_free(struct reply *reply)
{
	if (reply != NULL)
		freeReplyObject(reply);
}

/* The RESP array of the names and values in a text such as "every=300000|marker=1 2 x".  The
 * result lasts until the next call. */
static inline const char *
feed_fields(const char *text)
{
	static char out[3000];
	size_t at = 0, len, count = *text != '\0';
	const char *p;

	for (p = text; *p != '\0'; p++)
		count += *p == '=' || *p == '|';
	at += (size_t)snprintf(out, sizeof(out), "*%zu\r\n", count);
	for (; count > 0; count--, text += len + 1) {
		len = strcspn(text, "=|");
		at += (size_t)snprintf(out + at, sizeof(out) - at, "$%zu\r\n%.*s\r\n", len, (int)len, text);
	}
	return out;
}

#endif
