/* SPDX-License-Identifier: MIT */
/*
 * retry: what a waiter does after each kind of failure, as tables.
 */
#include <stdlib.h>

#include "check.h"
#include "lock/retry.h"

/* Not failures, but answers. */
enum { ERROR = 100, FINAL_ERROR, LATE_GRANT };

struct row {
	const char *waiter; /* see describe */
	int why;
	enum fault_code code;
	const char *plan;
};

static bool
has(const char *words, const char *word)
{
	return strstr(words, word) != NULL;
}

static int64_t
number_after(const char *words, const char *name, int64_t otherwise)
{
	const char *at = strstr(words, name);

	return at == NULL ? otherwise : atoll(at + strlen(name));
}

/* All times are in milliseconds. */
static struct retry_facts
describe(const char *words)
{
	static struct config cfg;

	config_init(&cfg);
	cfg.wait_ms = number_after(words, "wait=", CONFIG_FOREVER);
	cfg.connect_timeout_ms = number_after(words, "connect=", 0);
	cfg.password_file = has(words, "file") ? "file" : NULL;
	config_set_remaining_defaults(&cfg);

	return (struct retry_facts) { .cfg = &cfg,
		.wait_ms = cfg.wait_ms,
		.waited_ms = number_after(words, "waited=", 0),
		.is_last_try = has(words, "last"),
		.holder_seen = has(words, "queued"),
		.was_queued = has(words, "queued"),
		.login_answered = has(words, "login"),
		.failures = number_after(words, "failures=", 0),
		.free_tries = number_after(words, "free=", 0) };
}

static struct retry_plan
decide(const struct row *row)
{
	const struct retry_facts facts = describe(row->waiter);
	struct fault fault;

	fault_set(&fault, row->code, 0, "a fault");
	if (has(row->waiter, "free="))
		fault.retry = RETRY_NOW;

	if (row->why == LATE_GRANT)
		return retry_after_late_grant(&facts);
	if (row->why >= ERROR)
		return retry_after_error(&facts, &fault, row->why == FINAL_ERROR);
	return retry_after_failure(&facts, (enum failure)row->why, &fault);
}

static void
check_plans(const struct row *rows, size_t count)
{
	static const char *const next[] = { [NEXT_FAIL] = "fail",
		[NEXT_END_SINGLE_TRY] = "end",
		[NEXT_GIVE_UP] = "give-up",
		[NEXT_TRY_AT_ONCE] = "now",
		[NEXT_TRY_LATER] = "later" };
	static const char *const connection[] = { [CONNECTION_KEEP] = "keep",
		[CONNECTION_CLOSE] = "close",
		[CONNECTION_ABANDON] = "abandon" };
	char got[200], want[200];
	struct retry_plan p;
	size_t i;

	for (i = 0; i < count; i++) {
		p = decide(&rows[i]);
		snprintf(got, sizeof(got), "%zu %s: %s %d %s%s", i, rows[i].waiter, next[p.next],
		    (int)p.pause_ms, connection[p.connection], p.has_lost_contact ? " lost" : "");
		snprintf(want, sizeof(want), "%zu %s: %s", i, rows[i].waiter, rows[i].plan);
		CHECK_STR(got, want);
	}
}

static void
failures(void)
{
	/* clang-format off */
	static const struct row rows[] = {
	{ "", FAILURE_NOT_SENT, FAULT_UNAVAILABLE, "later 50 close lost" },
	{ "", FAILURE_BROKEN, FAULT_UNAVAILABLE, "later 50 keep lost" },
	{ "", FAILURE_TIMEOUT, FAULT_UNAVAILABLE, "later 50 abandon lost" },
	{ "", FAILURE_REFUSED, FAULT_TURNED_AWAY, "later 50 abandon lost" },
	{ "failures=3", FAILURE_BROKEN, FAULT_UNAVAILABLE, "later 400 keep lost" },
	{ "failures=99", FAILURE_BROKEN, FAULT_UNAVAILABLE, "later 1000 keep lost" },
	{ "queued", FAILURE_BROKEN, FAULT_UNAVAILABLE, "later 100 keep lost" },
	{ "queued failures=2", FAILURE_BROKEN, FAULT_UNAVAILABLE, "later 200 keep lost" },
	{ "last", FAILURE_TIMEOUT, FAULT_UNAVAILABLE, "give-up 0 abandon lost" },

	{ "", FAILURE_NOT_SENT, FAULT_SETUP, "fail 0 close lost" },
	{ "queued", FAILURE_NOT_SENT, FAULT_SETUP, "later 100 close lost" },
	{ "queued", FAILURE_NOT_SENT, FAULT_SYSTEM, "fail 0 close lost" },
	{ "file", FAILURE_REFUSED, FAULT_REFUSED, "fail 0 keep lost" },
	{ "queued", FAILURE_REFUSED, FAULT_REFUSED, "fail 0 keep lost" },
	{ "queued file", FAILURE_REFUSED, FAULT_REFUSED, "later 100 abandon lost" },

	{ "wait=0 login free=2", FAILURE_BROKEN, FAULT_UNAVAILABLE, "now 0 keep" },
	{ "free=3", FAILURE_BROKEN, FAULT_UNAVAILABLE, "later 50 keep" },

	{ "wait=0", FAILURE_NOT_SENT, FAULT_UNAVAILABLE, "give-up 0 close lost" },
	{ "wait=0 connect=900 waited=899", FAILURE_BROKEN, FAULT_UNAVAILABLE, "later 50 keep lost" },
	{ "wait=0 connect=900 waited=900", FAILURE_BROKEN, FAULT_UNAVAILABLE, "give-up 0 keep lost" },
	{ "wait=0 connect=900 login", FAILURE_BROKEN, FAULT_UNAVAILABLE, "end 0 keep lost" },
	{ "wait=0 connect=900", FAILURE_TIMEOUT, FAULT_UNAVAILABLE, "end 0 abandon lost" },
	};
	/* clang-format on */

	check_plans(rows, CHECK_COUNT(rows));
}

static void
answers(void)
{
	static const struct row rows[] = {
		{ "", ERROR, FAULT_UNAVAILABLE, "later 50 keep lost" },
		{ "", ERROR, FAULT_TURNED_AWAY, "later 50 keep" },
		{ "wait=0", ERROR, FAULT_TURNED_AWAY, "give-up 0 keep" },
		{ "wait=9000", ERROR, FAULT_UNFIT, "fail 0 keep" },
		{ "queued", ERROR, FAULT_UNFIT, "later 100 keep" },
		{ "queued", FINAL_ERROR, FAULT_UNFIT, "fail 0 close" },
		{ "queued", ERROR, FAULT_REFUSED, "fail 0 close" },
		{ "", ERROR, FAULT_NO_WRITES, "fail 0 keep" },
		{ "queued", ERROR, FAULT_NO_WRITES, "later 100 keep" },
		{ "wait=9000", ERROR, FAULT_NO_WRITES, "later 50 close lost" },
		{ "wait=9000 last", ERROR, FAULT_NO_WRITES, "give-up 0 close lost" },
		{ "", LATE_GRANT, FAULT_SETUP, "later 50 keep" },
		{ "wait=0", LATE_GRANT, FAULT_SETUP, "give-up 0 keep" },
	};

	check_plans(rows, CHECK_COUNT(rows));
}

int
main(void)
{
	CHECK_RUN(failures);
	CHECK_RUN(answers);
	return check_done();
}
