/* SPDX-License-Identifier: MIT */
#include "logins.h"

#include "redis.h"
#include "rules.h"

static enum { LOGIN_NONE, LOGIN_WITH_DIGESTS, LOGIN_WITHOUT_DIGESTS } login;

void
logins_begin(uint64_t seed)
{
	login = seed % 5 == 2 ? LOGIN_WITH_DIGESTS :
	    seed % 5 == 4     ? LOGIN_WITHOUT_DIGESTS :
				LOGIN_NONE;
}

static void
on_denied_digest(const struct redis_client *c)
{
	(void)c;
	break_rule(0, "denial", "an EVALSHA has left an entry in the ACL LOG");
}

void
logins_set_up_server(struct redis *r)
{
	r->on_denied_digest = login == LOGIN_WITHOUT_DIGESTS ? on_denied_digest : NULL;
}

char *
logins_password(void)
{
	static char password[] = "secret";

	return login != LOGIN_NONE ? password : NULL;
}
