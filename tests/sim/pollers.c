/* SPDX-License-Identifier: MIT */
#include "pollers.h"

#include <string.h>

#include "process.h"

static enum { POLLERS_NONE, POLLERS_SOME, POLLERS_ALL, POLLERS_UNSEEN } pollers;

void
pollers_begin(uint64_t seed)
{
	/* seed % 3 and seed % 4 already choose TLS and the database. */
	pollers = POLLERS_SOME + seed / 4 % 3;
}

/* -p gives even processes one lock, and odd ones the other.  Both locks need both kinds of waiter. */
bool
pollers_include(const struct process *p)
{
	return pollers == POLLERS_SOME ? p->id / 2 % 2 == 1 : pollers != POLLERS_NONE;
}

bool
pollers_are_unseen(void)
{
	return pollers == POLLERS_UNSEEN;
}

bool
pollers_suspend_rule(const char *rule)
{
	static const char *const rules[] = { "order", "queue", "dead", "grant", "prompt", "first",
		"idle" };
	size_t i;

	for (i = 0; i < sizeof(rules) / sizeof(rules[0]); i++)
		if (strcmp(rule, rules[i]) == 0)
			return pollers != POLLERS_NONE;
	return false;
}
