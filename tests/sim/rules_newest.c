/* SPDX-License-Identifier: MIT */
/*
 * rules_newest: the rule for --supersede.
 *
 * A run is superseded when the server remembers a newer one while the run waits.  From
 * then on its command must not start, and nobody else may be told so.
 */
#include <stdlib.h>
#include <string.h>

#include "network.h"
#include "process.h"
#include "rules.h"

/* The ticket that the server remembers, and whose it is. */
static double
read_newest(int lock, const struct run **newest)
{
	static const char *const keys[] = { "rlock:newest:{lock:A}", "rlock:newest:{lock:B}" };
	const struct object *o =
	    store_find(server_data(&servers[0]), keys[lock], strlen(keys[lock]));
	int token;

	if (o == NULL)
		return 0;
	*newest = run_of_token(&o->value, &token);
	return strtod(o->value.data, NULL);
}

void
rules_note_newest(int lock)
{
	const struct run *newest = NULL;
	double ticket = read_newest(lock, &newest);
	struct run *r;
	int i;

	if (newest != NULL && newest->ticket != ticket)
		break_rule(lock, "newest",
		    "rlock %d supersedes others by ticket %.0f, and has %.0f", newest->process->id,
		    ticket, newest->ticket);
	for (i = 0; i < processes_used; i++) {
		r = run_current(i);
		if (r == NULL || r->lock != lock || r->ended)
			continue;
		/* A fault may make the server forget it again. */
		r->superseded =
		    r->ticket > 0 && r->ticket < ticket && (r->superseded || !r->has_lock);
		r->was_older = r->was_older || (r->ticket > 0 && r->ticket < ticket);
	}
}

void
rules_asked_as_new(struct run *r)
{
	if (!r->superseded || !excused(NEWEST_TICKET))
		return;
	r->ticket = 0;
	r->joined_at = 0;
	r->superseded = false;
}

void
rules_note_turned_away(struct run *r)
{
	const struct run *newest;
	double ticket = read_newest(r->lock, &newest);
	bool is_from_future = ticket >= (double)servers[0].redis.now_us;

	if (r->is_late && !is_from_future && ticket > rules_earliest_ticket(r))
		r->was_older = true;
}

void
rules_check_superseded(const struct run *r)
{
	if (r->superseded && !(r->lost_by_fault && excused(NEWEST_LOST)))
		break_rule(r->lock, "newest",
		    "the command of rlock %d begins, and a newer run has superseded it",
		    r->process->id);
}
