/* SPDX-License-Identifier: MIT */
#include "redis/proxy_guess.h"

#include <stddef.h>

void
proxy_guess_note_close(struct proxy_guess *g, const struct proxy_guess_close *closed,
    struct fault *fault)
{
	bool may_lack_digests = closed->at_digest && !g->digest_was_answered;

	if (closed->at_first_login) {
		g->without_name = !g->without_name;
		if (g->without_name)
			fault->retry = RETRY_NOW;
	} else if (closed->at_subscription && !g->multi_was_answered) {
		g->without_multi = g->without_name || ++g->closes_at_multi > 1;
		g->without_digests = may_lack_digests && !g->without_multi;
		fault->retry = RETRY_NOW;
	} else if (may_lack_digests) {
		g->without_digests = true;
		if (closed->is_only_try)
			fault->retry = RETRY_NOW;
	} else if (g->without_name && closed->command != NULL)
		fault_set_advised(fault, FAULT_UNFIT, "is it a proxy that lacks this command?",
		    "%s: the server closes the connection when it receives %s", closed->server_name,
		    closed->command);
	else {
		g->without_multi = g->without_digests = false;
		g->closes_at_multi = 0;
	}
}

void
proxy_guess_note_name_answered(struct proxy_guess *g)
{
	g->without_name = false;
}

void
proxy_guess_note_digest_answered(struct proxy_guess *g)
{
	g->digest_was_answered = true;
}

int
proxy_guess_note_subscription_answered(struct proxy_guess *g, struct fault *why)
{
	g->multi_was_answered = true;
	if (g->without_multi)
		return fault_set(why, FAULT_UNFIT, 0,
		    "the server closes the connection when it receives MULTI or SUBSCRIBE");
	return 0;
}
