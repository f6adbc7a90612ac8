/* SPDX-License-Identifier: MIT */
#include "redis/status_merge.h"

#include <sys/param.h>

#include "redis/majority.h"

/* Fill `holders` with the text by which each server's status is compared. */
static void
name_holders(const struct status_merge *m, const char **holders)
{
	for (int i = 0; i < m->count; i++) {
		const struct lock_status *s = m->statuses[i];
		if (s == NULL)
			holders[i] = NULL;
		else
			holders[i] = s->holder_count > 0 ? s->holders[0].token : s->type;
	}
}

bool
status_merge_has_majority(const struct status_merge *m)
{
	const char *holders[CONFIG_SERVERS_MAX] = { NULL };

	name_holders(m, holders);
	return majority_find(holders, m->count) != -1;
}

static int
count_servers_with(const struct status_merge *m, const char *token)
{
	int count = 0;

	for (int i = 0; i < m->count; i++)
		count += m->statuses[i] != NULL && lock_status_has_holder(m->statuses[i], token);
	return count;
}

/* A run that has joined the lock can have a majority although the servers disagree on its outer
 * run.  Among the statuses that list a holder with a majority, returns the one with the fewest
 * holders, or NULL. */
static const struct lock_status *
find_status_with_common_holder(const struct status_merge *m)
{
	const struct lock_status *found = NULL;

	for (int i = 0; i < m->count; i++) {
		const struct lock_status *s = m->statuses[i];
		if (s == NULL || (found != NULL && found->holder_count <= s->holder_count))
			continue;
		for (size_t j = 0; j < s->holder_count; j++)
			if (count_servers_with(m, s->holders[j].token) >= majority_size(m->count))
				found = s;
	}
	return found;
}

/* Returns the status on which a majority agrees.  Without such a majority, the lock is not free on
 * enough servers to be acquired.  So report the holder that most servers name, even if they are a
 * minority. */
static struct lock_status
choose_status(const struct status_merge *m)
{
	const char *holders[CONFIG_SERVERS_MAX] = { NULL };

	name_holders(m, holders);
	int in_majority = majority_find(holders, m->count);
	if (in_majority != -1)
		return *m->statuses[in_majority];

	const struct lock_status *common = find_status_with_common_holder(m);
	if (common != NULL)
		return *common;

	struct lock_status status = { .minority = 0 };
	for (int i = 0; i < m->count; i++) {
		if (m->statuses[i] == NULL || m->statuses[i]->mode == LOCK_STATUS_FREE)
			continue;
		int agreeing = majority_count_agreeing(holders, m->count, holders[i]);
		if (agreeing > status.minority) {
			status = *m->statuses[i];
			status.minority = agreeing;
		}
	}
	status.server_count = m->count;
	return status;
}

/* Does the holder with this token belong in `status`?  It does if a majority has it.  A server that
 * has not answered may have it, too.  But count such a server only if a majority agrees on `status`,
 * because otherwise the holder may be a rival instead of a run that shares the lock. */
static bool
belongs_in_status(const struct status_merge *m, const struct lock_status *status, const char *token)
{
	int count = 0;

	for (int i = 0; i < m->count; i++)
		if (m->statuses[i] == NULL)
			count += status->minority == 0;
		else
			count += lock_status_has_holder(m->statuses[i], token);
	return count >= majority_size(m->count);
}

static int
add_missing_holders(const struct status_merge *m, struct lock_status *to,
    const struct lock_status *from)
{
	for (size_t i = 0; i < from->holder_count; i++) {
		const struct lock_status_holder *h = &from->holders[i];
		if (lock_status_has_holder(to, h->token) || !belongs_in_status(m, to, h->token))
			continue;
		if (lock_status_add_holder(to, h->token, h->left_ms, h->slot) == -1)
			return -1;
		to->holders[to->holder_count - 1].presence = h->presence;
		to->left_ms = MAX(to->left_ms, h->left_ms);
	}
	return 0;
}

/* A lock with nested runs has several holders, and choose_status compares only the first.  `status`
 * may therefore come from a server that lacks one of the other holders, and --id and --note would
 * not find that holder.  Add the missing holders from the other answers. */
static int
collect_holders(const struct status_merge *m, struct lock_status *status)
{
	for (int i = 0; i < m->count; i++)
		if (m->statuses[i] != NULL && add_missing_holders(m, status, m->statuses[i]) == -1)
			return -1;
	return 0;
}

/* `status` comes from one server, which may lack the link of a run: the run starts once a majority
 * has granted it the lock.  So add the links of all servers that have answered.
 *
 * If one server has missed the end of a step, that step therefore counts as running until its lease
 * expires there.  Until then, --stop waits, and --release with --id or --note exits with 75. */
static int
collect_links(const struct status_merge *m, struct lock_status *status)
{
	for (int i = 0; i < m->count; i++)
		if (m->statuses[i] != NULL && lock_status_add_links(status, m->statuses[i]) == -1)
			return -1;
	return 0;
}

int
status_merge_build(const struct status_merge *m, struct lock_status *status, struct fault *fault)
{
	struct lock_status chosen = choose_status(m);

	if (lock_status_copy(status, &chosen, fault) == -1)
		return -1;
	if (collect_holders(m, status) == -1 || collect_links(m, status) == -1)
		return fault_set_no_memory(fault);
	return 0;
}
