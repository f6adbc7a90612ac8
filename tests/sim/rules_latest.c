/* SPDX-License-Identifier: MIT */
/*
 * rules_latest: the rule 'latest', for a lock whose runs all use --supersede.  The run that started
 * last wins: no older run supersedes it, or gets the lock after it.  The rule compares the times at
 * which the processes started, not their tickets, and relies on a server clock that is never set.
 */
#include <stdlib.h>
#include <string.h>

#include "protocol/script.h"
#include "rules.h"

#define PRECISION (220 * MS) /* TICKET_MS of lock/waiter.c, and the drift of the clocks */

static const struct run *last_holder;

void
rules_latest_forget(void)
{
	last_holder = NULL;
}

/* A run replaces a ticket that was slow to come, but only once, and only if -w leaves time. */
static bool
has_inexact_ticket(const struct run *r, int64_t error_us)
{
	return r->ticket_delay_us > error_us && (r->may_give_up || r->ticket_count > 1) &&
	    excused(LATEST_SLOW);
}

static void
check_winner(const struct run *winner, const char *action, const struct run *other)
{
	int64_t lead_us = other->started_at - winner->started_at;

	if (lead_us > PRECISION && !has_inexact_ticket(winner, lead_us - PRECISION))
		break_rule(winner->lock, "latest",
		    "rlock %d %s rlock %d, which started %.3f s later", id_of(winner), action,
		    id_of(other), (double)lead_us / 1e6);
}

static void
note_ticket(struct run *r, const struct words *call)
{
	const struct text *late = rules_named_argument(call, "late");
	int64_t asked_at = r->started_at + (late != NULL ? atoll(late->data) * MS : 0);

	r->ticket_delay_us = world_now - asked_at;
	r->ticket_count++;
}

void
rules_check_latest(struct run *r, const struct words *call, const char *reply, size_t len)
{
	const struct text text = { (char *)(uintptr_t)reply, len };
	int token;

	if (*reply != '*' || rules_named_argument(call, "supersedes") == NULL)
		return;

	switch (atoi(reply + 5)) {
	case CODE_TICKET:
		note_ticket(r, call);
		break;
	case VERDICT_SUPERSEDED:
		r->superseded = true;
		check_winner(run_of_token(&text, &token), "supersedes", r);
		break;
	case VERDICT_OK:
		if (last_holder != NULL)
			check_winner(r, "gets the lock after", last_holder);
		last_holder = r;
		break;
	default:
		break;
	}
}
