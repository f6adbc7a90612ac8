/* SPDX-License-Identifier: MIT */
#include "backend/none.h"

#include <stdlib.h>

#include "util/system.h"

struct none {
	struct backend backend;
	struct loop *loop;
	struct loop_timer timer;
	struct lock *lock;
	struct answer answer;
};

static void
none_on_timer(void *arg)
{
	struct none *n = arg;
	const struct answer answer = n->answer;

	lock_clear_held_slot_and_fence(n->lock);
	n->backend.handlers->answer(n->backend.arg, &answer);
}

static void
none_ask(struct backend *b, const struct question *q, size_t, int64_t)
{
	struct none *n = (struct none *)b;

	/* Ignore the count, because a run asks about one lock at a time. */
	n->lock = q->lock;
	n->answer = (struct answer) { .op = q->op, .verdict = VERDICT_OK, .sent_at = system_now() };
	loop_timer_set(n->loop, &n->timer, n->answer.sent_at);
}

static void
none_cancel(struct backend *b)
{
	struct none *n = (struct none *)b;

	loop_timer_clear(n->loop, &n->timer);
}

static void
none_destroy(struct backend *b)
{
	none_cancel(b);
	free(b);
}

struct backend *
none_new(struct loop *loop, struct fault *fault)
{
	static const struct backend_type type = {
		.ask_about_locks = none_ask,
		.cancel = none_cancel,
		.destroy = none_destroy,
	};
	struct none *n = calloc(1, sizeof(*n));

	if (n == NULL) {
		fault_set_no_memory(fault);
		return NULL;
	}

	n->backend.type = &type;
	n->loop = loop;
	loop_timer_init(&n->timer, none_on_timer, n);
	return &n->backend;
}
