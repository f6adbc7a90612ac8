/* SPDX-License-Identifier: MIT */
#include "local/local_queue.h"

#include <sys/param.h>
#include <time.h>

#include "local/waiter_group.h"

/* A waiter is skipped if it has not responded to its bell for this long. */
#define PATIENCE_MS 2000
#define SINGLE_TRY_PATIENCE_MS 200

#define ENTER_TRIES 100

/* The disk space before the first waiter is freed in batches of this many entries. */
#define DISCARD_STEP 64

#define END_OF_GROUPS ((struct group_member) { .group = WAITER_GROUP_END })

static struct lockfile *
file_of(const struct local_queue *q)
{
	return &q->set->file;
}

/* Closing the file drops the claim on the entry, even if the file is then opened again. */
static bool
is_in_queue(const struct local_queue *q)
{
	return q->entry != -1 && q->opening == q->set->opening && file_of(q)->fd != -1;
}

static int
next_waiter(const struct local_queue *q, int from, int to)
{
	if (file_of(q)->fd == -1)
		return -1;
	return lockfile_next_claimed_by_other(file_of(q), from, to);
}

/* Returns this run's entry, or the end of the queue if it has none.  All earlier waiters have lower
 * entries. */
static int
own_place(const struct local_queue *q)
{
	return is_in_queue(q) ? q->entry : LOCKFILE_QUEUE_END;
}

static bool
is_in_group(const struct local_queue *q)
{
	return is_in_queue(q) && q->group != WAITER_GROUP_NONE;
}

static struct group_member
own_membership(const struct local_queue *q)
{
	return (struct group_member) { .group = q->group, .entry = q->entry };
}

static bool
find_member(const struct local_queue *q, struct group_member *m, struct group_member end)
{
	return file_of(q)->fd != -1 && waiter_group_find(file_of(q), m, end);
}

static off_t
place_of_bell(int entry)
{
	return (off_t)lockfile_offset_of_entry(entry) + (off_t)LOCKFILE_BELL_AT;
}

static int64_t
notified_ms_ago(const struct local_queue *q, int entry)
{
	return bell_rung_ms_ago(file_of(q)->fd, place_of_bell(entry));
}

/* Returns the entry of the first member in [m, end) that is not skipped, or -1. */
static int
first_member_that_may_react(const struct local_queue *q, struct group_member m,
    struct group_member end, int64_t patience_ms)
{
	for (; find_member(q, &m, end); m.entry++)
		if (notified_ms_ago(q, m.entry) < patience_ms)
			return m.entry;
	return -1;
}

static void
notify_first_of_each_group(const struct local_queue *q)
{
	struct group_member m = { .group = 0 }, next_group;

	for (; find_member(q, &m, END_OF_GROUPS); m = next_group) {
		next_group = (struct group_member) { .group = m.group + 1 };
		int first = first_member_that_may_react(q, m, next_group, PATIENCE_MS);
		if (first != -1)
			(void)local_queue_notify(q, first);
	}
}

/* --- entering and leaving ------------------------------------------------- */

/* A binary search, since the kernel cannot be asked for the last claimed entry of a range. */
static int
entry_after_last_waiter(const struct local_queue *q)
{
	int low = LOCKFILE_FIRST_WAITER, high = LOCKFILE_QUEUE_END;

	for (int middle = low; low < high; middle = low + (high - low) / 2)
		if (lockfile_has_claimed_entry(file_of(q), middle, high))
			low = middle + 1;
		else
			high = middle;
	return low;
}

static void
enter(struct local_queue *q)
{
	int status = LOCKFILE_BUSY;

	(void)bell_stop_listening(&q->listener);
	q->entry = -1;
	q->group = WAITER_GROUP_NONE;
	q->opening = q->set->opening;

	for (int tries = 0; tries < ENTER_TRIES && status == LOCKFILE_BUSY; tries++) {
		int entry = entry_after_last_waiter(q);
		if (entry >= LOCKFILE_QUEUE_END)
			break;
		status = lockfile_claim_entry(file_of(q), entry, NULL);
		if (status == 0)
			q->entry = entry;
	}
}

static void
give_up_entry(struct local_queue *q)
{
	if (bell_stop_listening(&q->listener) && is_in_queue(q))
		bell_ring(file_of(q)->fd, place_of_bell(q->entry));
	if (is_in_group(q))
		waiter_group_leave(file_of(q), own_membership(q));
	if (is_in_queue(q))
		lockfile_release_entry(file_of(q), q->entry);
	q->entry = -1;
}

void
local_queue_stay(struct local_queue *q, const struct lock *lock)
{
	struct record r;

	if (is_in_queue(q)) {
		/* Check the record, too: a waiter that left and found the queue empty may have
		 * truncated the file just after this run entered. */
		lockfile_read_record(file_of(q), q->entry, &r);
		if (r.state == RECORD_WAITS && notified_ms_ago(q, q->entry) == -1)
			return;
	} else
		enter(q);

	record_make(&r, RECORD_WAITS, lock->spec.kind, lock->grant.token, 0);
	/* A record ends with zeros, so this also resets the bell. */
	if (is_in_queue(q) && lockfile_write_record(file_of(q), q->entry, &r, NULL) == -1)
		give_up_entry(q);
}

bool
local_queue_set_group(struct local_queue *q, int group)
{
	const struct group_member old = own_membership(q);

	if (group == WAITER_GROUP_NONE && old.group != WAITER_GROUP_NONE)
		group = WAITER_GROUP_ORPHANS;
	if (!is_in_queue(q) || group == old.group ||
	    !waiter_group_enter(file_of(q), (struct group_member) { group, q->entry }))
		return false;
	q->group = group;

	/* A run changes its group when its parent has ended.  Notify the next member of the old
	 * group, which has to find that out, too. */
	if (old.group != WAITER_GROUP_NONE) {
		waiter_group_leave(file_of(q), old);
		notify_first_of_each_group(q);
	}
	return true;
}

void
local_queue_leave(struct local_queue *q)
{
	int own = own_place(q);

	give_up_entry(q);
	if (own == LOCKFILE_QUEUE_END)
		return;

	int first = next_waiter(q, LOCKFILE_FIRST_WAITER, LOCKFILE_QUEUE_END);
	if (first == -1) {
		lockfile_discard_queue(file_of(q), LOCKFILE_QUEUE_END);
		return;
	}

	local_queue_notify_first(q);
	if (first / DISCARD_STEP > own / DISCARD_STEP)
		lockfile_discard_queue(file_of(q), first);
}

void
local_queue_init(struct local_queue *q, struct lockset *set, struct loop *loop, void (*fn)(void *),
    void *arg)
{
	*q = (struct local_queue) { .set = set, .entry = -1, .group = WAITER_GROUP_NONE };
	bell_listener_init(&q->listener, loop, fn, arg);
}

bool
local_queue_listen(struct local_queue *q)
{
	return is_in_queue(q) && bell_listen(&q->listener, file_of(q)->fd, place_of_bell(q->entry));
}

/* --- the other waiters ---------------------------------------------------- */

static int
first_that_may_react(const struct local_queue *q, int64_t patience_ms)
{
	struct group_member m = { .group = 0 };

	if (is_in_group(q)) {
		m.group = q->group;
		return first_member_that_may_react(q, m, own_membership(q), patience_ms);
	}

	int entry = first_member_that_may_react(q, m, END_OF_GROUPS, patience_ms);
	if (entry != -1)
		return entry;

	entry = LOCKFILE_FIRST_WAITER - 1;
	do
		entry = next_waiter(q, entry + 1, own_place(q));
	while (entry != -1 && notified_ms_ago(q, entry) >= patience_ms);
	return entry;
}

int
local_queue_first_ahead(const struct local_queue *q)
{
	return first_that_may_react(q, PATIENCE_MS);
}

int64_t
local_queue_notify(const struct local_queue *q, int entry)
{
	int64_t ms = notified_ms_ago(q, entry);

	if (ms == -1)
		bell_ring(file_of(q)->fd, place_of_bell(entry));
	return MAX(PATIENCE_MS - MAX(ms, 0), 1);
}

void
local_queue_notify_first(const struct local_queue *q)
{
	int first = local_queue_first_ahead(q);

	if (first == -1)
		return;
	(void)local_queue_notify(q, first);
	notify_first_of_each_group(q);
}

bool
local_queue_has_live_waiter(const struct local_queue *q)
{
	const struct timespec pause = { .tv_nsec = 500000 };
	int entry, notified = -1;

	while ((entry = first_that_may_react(q, SINGLE_TRY_PATIENCE_MS)) != -1) {
		if (entry == notified && notified_ms_ago(q, entry) == -1)
			return true;
		(void)local_queue_notify(q, entry);

		/* A waiter that has left has probably taken the lock. */
		if (notified != -1 && next_waiter(q, notified, notified + 1) == -1)
			return true;
		notified = entry;
		nanosleep(&pause, NULL);
	}
	return false;
}

static int
rank_in_group(const struct local_queue *q)
{
	struct group_member m = { .group = q->group };
	int rank = 0;

	for (; rank < LOCAL_QUEUE_RANK_MAX && find_member(q, &m, own_membership(q)); m.entry++)
		rank++;
	return rank;
}

int
local_queue_rank(const struct local_queue *q)
{
	int entry = LOCKFILE_FIRST_WAITER - 1, rank;

	if (is_in_group(q))
		return rank_in_group(q);

	for (rank = 0; rank < LOCAL_QUEUE_RANK_MAX; rank++) {
		entry = next_waiter(q, entry + 1, own_place(q));
		if (entry == -1)
			break;
	}
	return rank;
}
