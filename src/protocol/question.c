/* SPDX-License-Identifier: MIT */
#include "protocol/question.h"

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
