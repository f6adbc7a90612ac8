/* SPDX-License-Identifier: MIT */
/*
 * digests: decides whether a request may name its script by a digest (EVALSHA) instead of sending it.
 *
 * A server forgets its scripts in a restart or a failover, so a digest can always fail.  And the
 * server logs each command that a user is not allowed to run.  If rlock logs in with a password, it
 * therefore asks for the permission first (scripts/may_use_digests.lua).
 */
#ifndef RLOCK_DIGESTS_H
#define RLOCK_DIGESTS_H

#include <stddef.h>

#include "url/endpoint.h"
#include "protocol/reply.h"
#include "protocol/request.h"

enum digests { DIGESTS_UNKNOWN, DIGESTS_ALLOWED, DIGESTS_REFUSED };

/* What is known before the first request to this server. */
enum digests digests_assume(const struct endpoint *e);

/* What the reply to may_use_digests.lua says.  After an error, it is DIGESTS_UNKNOWN. */
enum digests digests_read_permission(const struct endpoint *e, const struct reply *reply);

/* `count` requests like `request` are about to be sent.  Are their scripts so long that it pays to
 * wait a round trip for the permission to use digests? */
bool digests_are_worth_waiting(const struct request *request, size_t count);

/* A request with a digest has been answered.  `error` is the error in its reply, and
 * subscribe_error the server's refusal to subscribe; either may be NULL.  Returns whether the
 * request has to be repeated with the whole script, and updates *digests. */
bool digests_note_error(enum digests *digests, const char *error, const char *subscribe_error);

#endif
