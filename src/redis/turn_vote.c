/* SPDX-License-Identifier: MIT */
#include "redis/turn_vote.h"

#include <string.h>
#include <sys/param.h>

void
turn_vote_begin(struct turn_vote *v, int count)
{
	v->count = count;
	v->merged = (struct turn) { .is_awaited = false };
	for (int i = 0; i < count; i++)
		v->parents[i][0] = '\0';
}

void
turn_vote_note(struct turn_vote *v, int server, const struct answer *answer)
{
	const struct turn *turn = &answer->turn;

	memcpy(v->parents[server], answer->parent, TOKEN_MAX);
	if (!turn->is_awaited)
		return;

	if (!v->merged.is_awaited)
		v->merged = *turn;
	v->merged.heeds_stop = v->merged.heeds_stop && turn->heeds_stop;
	v->merged.ask_ms = MIN(v->merged.ask_ms, turn->ask_ms);
	if (v->merged.elder[0] == '\0')
		memcpy(v->merged.elder, turn->elder, TOKEN_MAX);
}

static int
count_parent(const struct turn_vote *v, const char *parent)
{
	int count = 0;

	for (int i = 0; i < v->count; i++)
		count += parent[0] != '\0' && strcmp(v->parents[i], parent) == 0;
	return count;
}

const char *
turn_vote_parent(const struct turn_vote *v)
{
	const char *common = v->parents[0];

	for (int i = 1; i < v->count; i++)
		if (count_parent(v, v->parents[i]) > count_parent(v, common))
			common = v->parents[i];
	return common;
}

bool
turn_vote_is_open(const struct turn_vote *v, const enum vote *votes)
{
	int open = 0, count = count_parent(v, turn_vote_parent(v));

	for (int i = 0; i < v->count; i++)
		open += votes[i] == VOTE_OPEN;
	return count > 0 && count < majority_size(v->count) &&
	    count + open >= majority_size(v->count);
}

/* A waiter takes a new parent only if a majority names it.  A server that does not name the parent
 * has no record that the waiter has waited below it.  If the parent ended normally, such a server
 * would answer that the waiter has lost the lock.  A waiter keeps its old parent as long as any
 * server names it.  An elder, the ancestor that the waiter joins if its parent ends, is only one
 * more holder that it may join, so it is enough that one server names the elder. */
void
turn_vote_put_wait(const struct turn_vote *v, const struct grant *known, struct answer *answer)
{
	const char *common = turn_vote_parent(v);
	bool is_new = count_parent(v, common) >= majority_size(v->count);

	answer->turn = v->merged;
	if (answer->turn.elder[0] == '\0')
		memcpy(answer->turn.elder, known->elder, TOKEN_MAX);

	if (is_new || count_parent(v, known->parent) > 0) {
		answer->turn.is_awaited = true;
		memcpy(answer->parent, is_new ? common : known->parent, TOKEN_MAX);
	} else
		answer->turn.heeds_stop = false;
}
