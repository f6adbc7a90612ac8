/* SPDX-License-Identifier: MIT */
/*
 * question: each operation has a row in the table, and the row agrees with the operation's request
 * and with the way in which its reply is read.
 */
#include "check.h"
#include "protocol/answer.h"
#include "protocol/request.h"
#include "feed.h"

#define TOKEN "rlock:1:00112233445566778899aabbccddeeff:host:user:7:9:"

/* Like CHECK, but a failure names the operation. */
#define CHECK_OP(op, is) check_op(op, is, #is, __LINE__)

static struct lock lock;

static void
check_op(enum lock_op op, bool is, const char *what, int line)
{
	char label[200];

	snprintf(label, sizeof(label), "operation %d: %s", (int)op, what);
	check_true(is, label, __FILE__, line);
}

/* The question has the arguments that its operation cannot do without. */
static struct question
make_question(enum lock_op op)
{
	static const struct retake_args retake;
	static const struct start_args start;
	static const struct stop_args stop = { .holder = TOKEN };
	static const struct pause_args pause;
	struct question q = { .op = op, .lock = &lock };

	if (op == LOCK_RETAKE)
		q.retake = &retake;
	else if (op == LOCK_START)
		q.start = &start;
	else if (op == LOCK_STOP)
		q.stop = &stop;
	else if (op == LOCK_PAUSE)
		q.pause = &pause;
	return q;
}

static void
each_operation_has_a_row(void)
{
	for (enum lock_op op = 0; op < LOCK_OP_COUNT; op++) {
		CHECK_OP(op, question_kind(op) >= OP_ACQUIRES && question_kind(op) <= OP_OTHER);
		CHECK_OP(op,
		    question_reply(op) >= OP_REPLY_VERDICT && question_reply(op) <= OP_REPLY_RAW);
	}
}

static void
whatever_changes_a_lease_gets_a_confirmed_verdict(void)
{
	for (enum lock_op op = 0; op < LOCK_OP_COUNT; op++) {
		enum op_kind kind = question_kind(op);

		if (kind == OP_ACQUIRES || kind == OP_RENEWS || kind == OP_RELEASES) {
			CHECK_OP(op, question_reply(op) == OP_REPLY_VERDICT);
			CHECK_OP(op, question_has(op, OP_CONFIRMED));
		}
	}
}

static void
a_holder_never_depends_on_a_digest(void)
{
	for (enum lock_op op = 0; op < LOCK_OP_COUNT; op++)
		if (question_kind(op) == OP_RENEWS || question_kind(op) == OP_RELEASES)
			CHECK_OP(op, !question_has(op, OP_DIGEST));
}

/* These leave an entry in the queue or a record, which nobody would remove. */
static void
waiters_and_records_need_their_database(void)
{
	for (enum lock_op op = 0; op < LOCK_OP_COUNT; op++)
		if (question_has(op, OP_SUBSCRIBES) || question_reply(op) == OP_REPLY_RECORD)
			CHECK_OP(op, !question_has(op, OP_ANY_DB));
}

/* answer_destroy frees the status only after this operation. */
static void
only_the_status_operation_reads_a_status(void)
{
	for (enum lock_op op = 0; op < LOCK_OP_COUNT; op++) {
		CHECK_OP(op, (question_kind(op) == OP_READS_STATUS) == (op == LOCK_STATUS));
		CHECK_OP(op, (question_reply(op) == OP_REPLY_STATUS) == (op == LOCK_STATUS));
	}
}

static void
each_operation_builds_a_request_with_its_traits(void)
{
	for (enum lock_op op = 0; op < LOCK_OP_COUNT; op++) {
		const struct question q = make_question(op);
		struct request request;

		request_fill(&q, &request);
		CHECK_OP(op, request.argc >= 4 && strcmp(request.argv[0], "EVAL") == 0);
		CHECK_OP(op, !request.too_long);
		CHECK_OP(op, request.subscribe == question_has(op, OP_SUBSCRIBES));
		CHECK_OP(op, (request.digest != NULL) == question_has(op, OP_DIGEST));
	}
}

static void
a_reply_that_is_read_can_be_refused(void)
{
	static const char nonsense[] = "*1\r\n:999\r\n";
	struct reply *reply = feed_bytes(nonsense, strlen(nonsense));

	for (enum lock_op op = 0; op < LOCK_OP_COUNT; op++) {
		enum op_reply form = question_reply(op);
		struct answer answer;

		answer_read(&lock, op, reply, &answer);
		if (form != OP_REPLY_RAW && form != OP_REPLY_DELETED)
			CHECK_OP(op, answer.verdict == VERDICT_ERROR);
		answer_destroy(&answer);
	}
	feed_free(reply);
}

int
main(void)
{
	const struct config cfg = { .prefix = "lock:", .key = "job", .ttl_ms = 30000 };
	struct fault fault;

	if (lock_init_without_token(&lock, &cfg, cfg.key, "", &fault) == -1)
		return 1;
	strcpy(lock.grant.token, TOKEN);

	CHECK_RUN(each_operation_has_a_row);
	CHECK_RUN(whatever_changes_a_lease_gets_a_confirmed_verdict);
	CHECK_RUN(a_holder_never_depends_on_a_digest);
	CHECK_RUN(waiters_and_records_need_their_database);
	CHECK_RUN(only_the_status_operation_reads_a_status);
	CHECK_RUN(each_operation_builds_a_request_with_its_traits);
	CHECK_RUN(a_reply_that_is_read_can_be_refused);

	lock_destroy(&lock);
	return check_done();
}
