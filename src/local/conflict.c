/* SPDX-License-Identifier: MIT */
/*
 * conflict: finds out why this run cannot take a local lock now.  The lock file has numbered
 * entries, and each holder writes a record about itself into one.  That record counts only while
 * the entry is claimed, that is, while the holder has a kernel lock on it.  A record of
 * --min-hold or --once counts until its time has passed.  If a function finds a conflict, it
 * describes the conflict in the answer `a`.
 */
#include "local/conflict.h"

#include <stdio.h>
#include <string.h>

/* Lock files are in /run/rlock, or in /tmp if /run/rlock does not exist.  So a run that started
 * before /run/rlock was created may still hold the lock in /tmp.  A waiter then polls at this
 * interval, since it is notified only of changes in /run/rlock. */
#define OLDER_RETRY_MS 1000

bool
kind_is_exclusive(const char *kind)
{
	return kind[0] == 'x';
}

static void
set_busy_from_record(struct answer *a, const struct record *r, int64_t left_ms)
{
	answer_set_busy(a, r->state == RECORD_NONE ? "" : r->text, left_ms);
}

/* Reads the entry's record into *r, and returns whether --min-hold still keeps the entry taken. */
bool
conflict_is_taken_by_min_hold(const struct local_lock *h, int entry,
    struct record *r)
{
	lockfile_read_record(&h->file, entry, r);
	return r->state == RECORD_MIN_HOLD && record_left_ms(r) > 0;
}

/* Returns whether a record of --min-hold in the entries [from, to) blocks this run.  With -s or
 * -j N, a record of the same kind does not block it, since the run can use another entry. */
bool
conflict_find_min_hold(const struct local_lock *h, int from, int to,
    struct answer *a)
{
	struct record r;
	int entry = from;

	while ((entry = lockfile_next_possible_record(&h->file, entry, to)) !=
	    -1) {
		if (conflict_is_taken_by_min_hold(h, entry, &r) &&
		    (kind_is_exclusive(h->kind) ||
			strcmp(r.kind, h->kind) != 0)) {
			set_busy_from_record(a, &r, record_left_ms(&r));
			return true;
		}
		entry++;
	}
	return false;
}

/* A nested run can outlive its outer run.  Returns whether a nested run still holds the lock, or
 * keeps it taken by --min-hold. */
bool
conflict_find_nested_run(const struct local_lock *h, struct answer *a)
{
	int entry = lockfile_next_claimed_by_other(&h->file,
	    LOCKFILE_FIRST_NESTED, LOCKFILE_NESTED_END);
	struct record r;

	if (entry == -1)
		return conflict_find_min_hold(h, LOCKFILE_FIRST_NESTED,
		    LOCKFILE_NESTED_END, a);
	lockfile_read_record(&h->file, entry, &r);
	set_busy_from_record(a, &r, -1);
	return true;
}

/* Sets the answer to "somebody else holds the lock", and names one holder if any is known. */
void
conflict_set_busy(const struct local_lock *h, struct answer *a)
{
	int entry =
	    lockfile_next_claimed_by_other(&h->file, 0, LOCKFILE_NESTED_END);
	struct record r = { .state = RECORD_NONE };

	if (entry != -1)
		lockfile_read_record(&h->file, entry, &r);
	set_busy_from_record(a, &r, -1);
}

/* Whether the token belongs to an outer run, under which this run was started. */
static bool
is_outer_run(const struct lock *lock, const char *token)
{
	size_t len = strlen(token);
	const char *p = lock->outer_tokens;

	for (; len > 0 && (p = strstr(p, token)) != NULL; p += len)
		if ((p == lock->outer_tokens || p[-1] == ' ') &&
		    (p[len] == ' ' || p[len] == '\0'))
			return true;
	return false;
}

/* If this run was started under a run that holds the lock, returns the entry of that outer run, and
 * sets *r to its record.  Otherwise returns -1. */
int
conflict_find_outer_run(const struct local_lock *h, const struct lock *lock,
    struct record *r)
{
	int entry = 0;

	while (lock->outer_tokens[0] != '\0' &&
	    (entry = lockfile_next_claimed_by_other(&h->file, entry,
		 LOCKFILE_NESTED_END)) != -1) {
		lockfile_read_record(&h->file, entry, r);
		if (r->state == RECORD_HELD && is_outer_run(lock, r->text))
			return entry;
		entry++;
	}
	return -1;
}

/* Returns whether a holder uses another kind of lock than this run wants, such as -j 2 instead of
 * -j 3.  The answer is then an error. */
bool
conflict_find_other_kind(const struct local_lock *h, const struct lock *lock,
    struct answer *a)
{
	struct record r;
	int entry = 0;

	while ((entry = lockfile_next_claimed_by_other(&h->file, entry,
		    LOCKFILE_HOLDERS_MAX)) != -1) {
		lockfile_read_record(&h->file, entry, &r);
		if (r.state == RECORD_HELD && strcmp(r.kind, h->kind) != 0) {
			answer_set_refusal(a, lock, REFUSAL_OTHER_KIND, r.kind);
			return true;
		}
		entry++;
	}
	return false;
}

/* Call this if all `count` entries that this run could use are taken.  Sets the answer to "somebody
 * else holds the lock".  But if outer runs of this run hold all the entries, the answer is a
 * deadlock, since they wait for this run to end. */
void
conflict_set_busy_or_deadlock(const struct local_lock *h,
    const struct lock *lock, int count, struct answer *a)
{
	bool all_outer = lock->outer_tokens[0] != '\0';
	struct record r;
	int entry;

	for (entry = 0; all_outer && entry < count; entry++) {
		lockfile_read_record(&h->file, entry, &r);
		all_outer =
		    r.state == RECORD_HELD && is_outer_run(lock, r.text);
	}
	if (all_outer) {
		answer_set_refusal(a, lock, REFUSAL_DEADLOCK, h->kind);
		return;
	}
	conflict_set_busy(h, a);
	/* If --min-hold keeps slots taken, it is known when the first of them
	 * becomes free.  Put that time into the answer. */
	for (entry = 0; entry < count; entry++)
		if (conflict_is_taken_by_min_hold(h, entry, &r) &&
		    (a->left_ms < 0 || record_left_ms(&r) < a->left_ms))
			set_busy_from_record(a, &r, record_left_ms(&r));
}

bool
conflict_find_once_marker(const struct local_lock *h, struct answer *a)
{
	struct record r;

	lockfile_read_record(&h->file, LOCKFILE_DONE, &r);
	if (r.state != RECORD_DONE || record_left_ms(&r) == 0)
		return false;
	a->verdict = VERDICT_DONE;
	snprintf(a->marker, sizeof(a->marker), "%.*s", TOKEN_MAX - 1, r.text);
	return true;
}

/* A run that started before /run/rlock existed has its lock file in /tmp.  Returns whether that
 * file has a holder, or a record of --min-hold or --once that still applies.  Returns false if an
 * outer run of this run holds the lock there. */
bool
conflict_find_in_tmp_fallback(const struct local_lock *h,
    const struct lock *lock, struct answer *a)
{
	struct local_lock older = { .file.fd = -1, .kind = "x0" };
	struct directory dir;
	struct fault fault;
	struct record r;
	bool found = false;

	if (!directory_open_tmp_fallback(h->dir, &dir))
		return false;
	if (lockfile_open(&older.file, &dir, lock->keys.lock, false, &fault) ==
		0 &&
	    conflict_find_outer_run(&older, lock, &r) == -1) {
		found = (lock->once && conflict_find_once_marker(&older, a)) ||
		    conflict_find_min_hold(&older, 0, LOCKFILE_NESTED_END, a);
		if (!found &&
		    lockfile_next_claimed_by_other(&older.file, 0,
			LOCKFILE_NESTED_END) != -1) {
			conflict_set_busy(&older, a);
			a->left_ms = OLDER_RETRY_MS;
			found = true;
		}
	}
	lockfile_close(&older.file);
	directory_close(&dir);
	return found;
}
