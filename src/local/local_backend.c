/* SPDX-License-Identifier: MIT */
/*
 * local_backend: a file can be read at once, but the caller expects that the
 * loop calls its handler later.  So a question only sets a timer that is due at
 * once, and the timer's function reads the file.
 */
#include "local/local_backend.h"

#include <stdlib.h>

#include "util/system.h"
#include "local/conflict.h"
#include "local/local_lock.h"
#include "local/local_status.h"
#include "local/lockfile_watch.h"

struct local_backend {
	struct backend backend;
	struct loop *loop;
	struct directory directory;
	struct local_lock lock;
	struct lockfile_watch watch;
	struct loop_timer answer_timer;
	struct question question;
	size_t count; /* of its locks */
	/* counts the questions; if it changes during a handler, the handler has asked a new one */
	uint32_t question_number;
	int64_t sent_at;
};

static void
find_out_if_done(struct local_backend *l, const struct lock *lock,
    struct answer *a)
{
	struct lockset set;

	lockset_init(&set, &l->directory);
	if (lockset_open(&set, lock->spec.keys.lock, false, &a->fault) == -1)
		a->verdict = VERDICT_ERROR;
	else if (!conflict_find_once_marker(&set, a))
		a->verdict = VERDICT_HELD;
	lockset_close(&set);
}

static void
acquire_renew_or_release(struct local_backend *l, struct lock *lock,
    struct answer *a)
{
	bool watched = false;

	if (l->question.op == LOCK_RENEW) {
		local_lock_check_held(&l->lock, lock, a);
		return;
	}
	if (l->question.op == LOCK_RELEASE ||
	    l->question.op == LOCK_RELEASE_HELD) {
		local_lock_release(&l->lock, lock,
		    &question_release_args(&l->question)->end, a);
		return;
	}
	if (question_acquire_args(&l->question)->only_asks) {
		find_out_if_done(l, lock, a);
		return;
	}
	/* Watch the file before trying to acquire the lock, so that no later release is missed. */
	if (l->question.op == LOCK_ACQUIRE_OR_QUEUE ||
	    l->question.op == LOCK_ACQUIRE_QUEUED)
		watched = local_lock_open(&l->lock, lock, &a->fault) == 0 &&
		    lockfile_watch_start(&l->watch, &l->lock.set);
	local_lock_acquire(&l->lock, lock, a);
	/* If the file was replaced in the meantime, local_lock_acquire has opened the new file.
	   So watch that one. */
	if (a->verdict == VERDICT_HELD && watched)
		watched = lockfile_watch_start(&l->watch, &l->lock.set);
	a->watched = watched;
	if (a->verdict == VERDICT_OK) {
		lock_clear_held_slot_and_fence(lock);
		lock->grant.slot = local_lock_get_slot(&l->lock);
	}
}

static void
carry_out_op(struct local_backend *l, struct lock *lock, struct answer *a)
{
	int status = 0;

	switch (l->question.op) {
	case LOCK_ACQUIRE_FIRST:
	case LOCK_ACQUIRE_OR_QUEUE:
	case LOCK_ACQUIRE_QUEUED:
	case LOCK_ACQUIRE_NOW:
	case LOCK_ACQUIRE_POLLING:
	case LOCK_RENEW:
	case LOCK_RELEASE_HELD:
	case LOCK_RELEASE:
		acquire_renew_or_release(l, lock, a);
		break;
	case LOCK_STATUS:
		status = local_status_read(&l->directory, lock->spec.keys.lock,
		    &a->status, &a->fault);
		break;
	case LOCK_LOOK:
	case LOCK_FORGET:
	case LOCK_RETAKE:
	case LOCK_LEAVE:
	case LOCK_WAKE:
	case LOCK_BREAK:
	case LOCK_STOP:
		status =
		    fault_set(&a->fault, FAULT_BUG, 0, "local: cannot do this");
		break;
	}
	if (status == -1) {
		a->verdict = VERDICT_ERROR;
		a->final = true;
	}
}

static void
local_on_timer(void *arg)
{
	struct local_backend *l = arg;
	struct answer answer;
	uint32_t question = l->question_number;
	size_t i;

	/* If the handler asks a new question, the old one is dropped. */
	for (i = 0; i < l->count && l->question_number == question; i++) {
		answer = (struct answer) { .op = l->question.op,
			.sent_at = l->sent_at };
		carry_out_op(l, &l->question.lock[i], &answer);
		l->backend.handlers->answer(l->backend.arg, &answer);
		answer_destroy(&answer);
	}
}

static void
local_on_file_changed(void *arg)
{
	const struct backend *b = arg;

	if (b->handlers->message != NULL)
		b->handlers->message(b->arg, "", 0);
}

static void
local_ask(struct backend *b, const struct question *q, size_t count,
    int64_t limit_ms)
{
	struct local_backend *l = (struct local_backend *)b;

	(void)limit_ms;
	l->question = *q;
	l->count = count;
	l->question_number++;
	l->sent_at = system_now();
	loop_timer_set(l->loop, &l->answer_timer, l->sent_at);
}

static int
local_list(struct backend *b, const char *pattern, struct buf *names,
    struct fault *fault)
{
	const struct local_backend *l = (const struct local_backend *)b;

	return local_status_list(&l->directory, pattern, names, fault);
}

static void
local_cancel(struct backend *b)
{
	struct local_backend *l = (struct local_backend *)b;

	loop_timer_clear(l->loop, &l->answer_timer);
	l->count = 0;
}

static void
local_abandon(struct backend *b, const struct question *release)
{
	struct local_backend *l = (struct local_backend *)b;
	struct answer ignored;

	local_cancel(b);
	local_lock_release(&l->lock, release->lock,
	    &question_release_args(release)->end, &ignored);
}

static int
local_lock_file(const struct backend *b, size_t n)
{
	const struct local_backend *l = (const struct local_backend *)b;

	return n < l->lock.set.count ? l->lock.set.files[n]->fd : -1;
}

static void
local_destroy(struct backend *b)
{
	struct local_backend *l = (struct local_backend *)b;

	local_cancel(b);
	lockfile_watch_destroy(&l->watch);
	local_lock_close(&l->lock);
	directory_close(&l->directory);
	free(l);
}

struct backend *
local_backend_new(struct loop *loop, const char *path, struct fault *fault)
{
	static const struct backend_type type = {
		.excludes = true,
		.notifies = true,
		.abilities = ABILITIES_OF_LOCAL,
		.ask = local_ask,
		.cancel = local_cancel,
		.destroy = local_destroy,
		.list = local_list,
		.abandon = local_abandon,
		.lock_file = local_lock_file,
	};
	struct local_backend *l = calloc(1, sizeof(*l));

	if (l == NULL) {
		fault_set_no_memory(fault);
		return NULL;
	}
	l->directory.fd = -1;
	if (directory_open(&l->directory, path, fault) == -1) {
		free(l);
		return NULL;
	}
	l->backend.type = &type;
	l->loop = loop;
	local_lock_init(&l->lock, &l->directory);
	lockfile_watch_init(&l->watch, loop, local_on_file_changed, l);
	loop_timer_init(&l->answer_timer, local_on_timer, l);
	return &l->backend;
}
