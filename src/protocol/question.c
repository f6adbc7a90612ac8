/* SPDX-License-Identifier: MIT */
#include "protocol/question.h"

/* For LOCK_ACQUIRE_NOW and LOCK_RELEASE, the traits OP_ANY_DB and OP_DIGEST do not decide alone:
 * request_needs_database and has_digest in request.c also look at the question. */
static const struct {
	enum op_kind kind;
	enum op_reply reply;
	unsigned int traits;
} operations[LOCK_OP_COUNT] = {
	[LOCK_ACQUIRE_FIRST] = { OP_ACQUIRES, OP_REPLY_VERDICT, OP_CONFIRMED | OP_ANY_DB },
	[LOCK_ACQUIRE_NOW] = { OP_ACQUIRES, OP_REPLY_VERDICT, OP_CONFIRMED | OP_DIGEST },
	[LOCK_ACQUIRE_OR_QUEUE] = { OP_ACQUIRES, OP_REPLY_VERDICT,
	    OP_CONFIRMED | OP_DIGEST | OP_SUBSCRIBES },
	[LOCK_ACQUIRE_QUEUED] = { OP_ACQUIRES, OP_REPLY_VERDICT,
	    OP_CONFIRMED | OP_DIGEST | OP_SUBSCRIBES },
	[LOCK_ACQUIRE_POLLING] = { OP_ACQUIRES, OP_REPLY_VERDICT, OP_CONFIRMED | OP_DIGEST },
	[LOCK_LOOK] = { OP_OTHER, OP_REPLY_VERDICT, OP_DIGEST | OP_SUBSCRIBES },
	[LOCK_RENEW] = { OP_RENEWS, OP_REPLY_VERDICT, OP_CONFIRMED | OP_ANY_DB },
	[LOCK_RETAKE] = { OP_OTHER, OP_REPLY_VERDICT, OP_CONFIRMED },
	[LOCK_START] = { OP_OTHER, OP_REPLY_VERDICT, OP_CONFIRMED },
	[LOCK_RELEASE_HELD] = { OP_RELEASES, OP_REPLY_VERDICT, OP_CONFIRMED | OP_ANY_DB },
	[LOCK_RELEASE] = { OP_RELEASES, OP_REPLY_VERDICT, OP_CONFIRMED },
	[LOCK_REVOKE] = { OP_OTHER, OP_REPLY_RAW, OP_ANY_DB },
	[LOCK_UNDO_ATTEMPT] = { OP_OTHER, OP_REPLY_RAW, OP_ANY_DB },
	[LOCK_WAKE] = { OP_OTHER, OP_REPLY_RAW, 0 },
	[LOCK_BREAK] = { OP_OTHER, OP_REPLY_RAW, OP_CONFIRMED },
	[LOCK_STOP] = { OP_OTHER, OP_REPLY_RAW, 0 },
	[LOCK_FORGET] = { OP_OTHER, OP_REPLY_DELETED, 0 },
	[LOCK_PAUSE] = { OP_OTHER, OP_REPLY_RECORD, OP_CONFIRMED | OP_DIGEST },
	[LOCK_REGISTER] = { OP_OTHER, OP_REPLY_RECORD, OP_CONFIRMED | OP_DIGEST },
	[LOCK_STATUS] = { OP_READS_STATUS, OP_REPLY_STATUS, OP_DIGEST | OP_ANY_DB },
};

enum op_kind
question_kind(enum lock_op op)
{
	return operations[op].kind;
}

enum op_reply
question_reply(enum lock_op op)
{
	return operations[op].reply;
}

bool
question_has(enum lock_op op, enum op_trait trait)
{
	return (operations[op].traits & trait) != 0;
}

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
