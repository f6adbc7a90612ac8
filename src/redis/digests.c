/* SPDX-License-Identifier: MIT */
#include "redis/digests.h"

#include <string.h>

#include "protocol/server_error.h"

/* A new TCP connection sends about this much before it has to wait for a round trip. */
#define FIRST_WINDOW_BYTES 14000

enum digests
digests_assume(const struct endpoint *e)
{
	return e->password != NULL ? DIGESTS_UNKNOWN : DIGESTS_ALLOWED;
}

enum digests
digests_read_permission(const struct endpoint *e, const struct reply *reply)
{
	/* If the script could not check the permission, assume that only the default user may run
	 * EVALSHA. */
	bool is_default_user = e->user == NULL || strcmp(e->user, "default") == 0;

	if (reply_error(reply) != NULL)
		return DIGESTS_UNKNOWN;
	return reply_int(reply, is_default_user) == 1 ? DIGESTS_ALLOWED : DIGESTS_REFUSED;
}

bool
digests_are_worth_waiting(const struct request *request, size_t count)
{
	return strlen(request->argv[1]) * count > FIRST_WINDOW_BYTES;
}

static bool
names_evalsha(const char *error)
{
	return error != NULL && strcasestr(error, "evalsha") != NULL;
}

/* A proxy may refuse EVALSHA without naming it, or in words that rlock does not know, so any
 * unknown error counts as a refusal.  If the error has another cause, the request with the whole
 * script gets the same error. */
static bool
may_refuse_command(const char *error)
{
	return server_error_is(error, "ERR unknown command") || server_error_is(error, "");
}

bool
digests_note_error(enum digests *digests, const char *error, const char *subscribe_error)
{
	if (server_error_is(error, "NOSCRIPT"))
		return true;
	if (!names_evalsha(error) && !names_evalsha(subscribe_error) && !may_refuse_command(error))
		return false;

	*digests = DIGESTS_REFUSED;
	return true;
}
