/* SPDX-License-Identifier: MIT */
#include "protocol/question.h"

struct question
question_skip(const struct question *q, size_t count)
{
	struct question rest = *q;

	if (q->op == LOCK_STOP)
		rest.stop += count;
	else
		rest.lock += count;
	return rest;
}

bool
question_subscribes(enum lock_op op)
{
	return op == LOCK_ACQUIRE_OR_QUEUE || op == LOCK_ACQUIRE_QUEUED || op == LOCK_LOOK;
}

const struct acquire_args *
question_acquire_args(const struct question *q)
{
	static const struct acquire_args zeros;

	return q->acquire != NULL ? q->acquire : &zeros;
}

const struct release_args *
question_release_args(const struct question *q)
{
	static const struct release_args zeros;

	return q->release != NULL ? q->release : &zeros;
}
