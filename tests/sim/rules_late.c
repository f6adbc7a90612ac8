/* SPDX-License-Identifier: MIT */
/*
 * rules_late: the rule 'late', in every mode.  A late release comes after the lease of a failed
 * attempt, when other runs may have had the lock.  It may complete what the server knows of its own
 * attempt, and nothing else:
 *
 * - It does not end a hold-back, nor prevent one unless its run still holds the lock.
 * - It leaves the job's last success, the count of attempts and a later failure as they are.
 * - It adds no row to the history, and changes none of another run.
 */
#include <string.h>

#include "floors.h"
#include "job_keys.h"
#include "process.h"
#include "rules.h"

static struct store before;

static bool
is_late(const struct words *call)
{
	return rules_named_argument(call, "is_late") != NULL;
}

void
rules_late_before_script(struct server *s, const struct words *call)
{
	if (!is_late(call))
		return;
	before.now_ms = server_data(s)->now_ms;
	store_copy(&before, server_data(s));
}

static bool
has_changed_hold_back(const struct run *r, struct store *after, const struct text *lock)
{
	const struct object *old = job_keys_find(&before, "outage", lock);
	const struct object *kept = job_keys_find(after, "outage", lock);
	int token;

	if (view_store_has_lock(&before, r) && !job_keys_is_held_back(&before, lock))
		return false;
	/* With --on-lost retake, the same key has the run's token, which each release removes. */
	if (old != NULL && kept == NULL && run_of_token(&old->value, &token) == r)
		return false;
	return !job_keys_are_equal(old, kept);
}

static bool
has_changed_field(struct store *after, const struct text *lock, const char *name)
{
	struct text old = job_keys_read_field(&before, lock, name);
	struct text new = job_keys_read_field(after, lock, name);

	return old.len != new.len || (old.len > 0 && memcmp(old.data, new.data, old.len) != 0);
}

static bool
has_later_failure(const struct run *r, const struct text *lock)
{
	const struct run *failed = job_keys_find_run(&before, lock, "failed_token");

	return failed != NULL && failed->task_began_at > r->task_began_at;
}

static bool
has_later_result(const struct run *r, const struct text *lock)
{
	const struct run *done = job_keys_find_run(&before, lock, "marker");

	return has_later_failure(r, lock) ||
	    (done != NULL && done->task_began_at > r->task_began_at);
}

static bool
has_changed_history(const struct run *r, struct store *after, const struct text *lock)
{
	const struct object *old = job_keys_find(&before, "runs", lock);
	const struct object *new = job_keys_find(after, "runs", lock);
	int token;

	if (old == NULL || new == NULL)
		return old != new;
	for (int i = 0; i < old->count; i++) {
		const struct text *row = &old->members[i].name;

		if (run_of_token(row, &token) != r && set_find(new, row->data, row->len) == -1)
			return true;
	}
	return old->count != new->count;
}

/* Returns what the release must not have changed, or NULL. */
static const char *
find_damage(const struct run *r, struct store *after, const struct text *lock)
{
	if (has_changed_hold_back(r, after, lock))
		return "the hold-back";
	if (has_changed_field(after, lock, "marker"))
		return "the last success";
	if (has_changed_field(after, lock, "tries"))
		return "the count of attempts";
	if (has_later_failure(r, lock) &&
	    (has_changed_field(after, lock, "failed_token") ||
		has_changed_field(after, lock, "failed_outcome")))
		return "a later failure";
	return has_changed_history(r, after, lock) ? "the history of other runs" : NULL;
}

void
rules_late_after_script(const struct connection *c, const struct words *call, const char *reply)
{
	const struct run *r = c->run;
	const struct text *lock = &call->at[3];

	if (!is_late(call) || rules_verdict(reply) == -1)
		return;

	floors_count(FLOOR_LATE);
	if (job_keys_is_held_back(&before, lock))
		floors_count(FLOOR_LATE_IN_HOLD_BACK);
	if (has_later_result(r, lock))
		floors_count(FLOOR_LATE_AFTER_RESULT);

	const char *damage = find_damage(r, server_data(c->server), lock);

	if (damage != NULL)
		break_rule(r->lock, "late", "the late release of rlock %d changes %s", id_of(r),
		    damage);
}
