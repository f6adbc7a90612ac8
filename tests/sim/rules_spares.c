/* SPDX-License-Identifier: MIT */
/*
 * rules_spares: the rule 'spare', for rounds with TLS and with Sentinels or a cluster.  A waiter may
 * keep a connection that has timed out for its next tries.  But its command never begins while the
 * lock is held on such a connection, because the address may lead to another server by now.
 */
#include <stdio.h>
#include <string.h>

#include "process.h"
#include "rules.h"

static int64_t takeovers;

void
rules_spares_note_send(const struct connection *c, const void *data, size_t len)
{
	static const char login[] = "\r\nSETNAME\r\n";

	/* A holder, too, logs in on a connection whose handshake has ended late. */
	if (!c->is_late || c->process->task.began_at != 0)
		return;
	if (memmem(data, len, login, strlen(login)) == NULL)
		return;

	takeovers++;
	trace(c->process->id, "takes a late connection over");
}

void
rules_spares_check_start(const struct run *r)
{
	for (int i = 0; i < CONNECTIONS_MAX; i++) {
		const struct connection *c = r->process->connections[i];

		if (c != NULL && c->is_late && c->heard)
			break_rule(r->lock, "spare",
			    "the command of rlock %d begins on a connection that has timed out",
			    id_of(r));
	}
}

void
rules_print_spares(void)
{
	if (takeovers > 0)
		printf("%lld times a run took a late connection over\n", (long long)takeovers);
}
