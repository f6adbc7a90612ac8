/* SPDX-License-Identifier: MIT */
/*
 * outcome: every kind of end and every fault has the status that the manual gives
 * it.
 */
#include <signal.h>

#include "check.h"
#include "output/exit_status.h"

static void
statuses(void)
{
	static const struct {
		enum outcome_kind kind;
		int status, signal;
		enum fault_code code;
		int want;
	} rows[] = {
		{ OUTCOME_RAN, 0, 0, FAULT_NONE, 0 },
		{ OUTCOME_RAN, 1, 0, FAULT_NONE, 1 },
		{ OUTCOME_RAN, 255, 0, FAULT_NONE, 255 },
		{ OUTCOME_RAN, 0, SIGTERM, FAULT_NONE, 143 },
		{ OUTCOME_RAN, 0, SIGKILL, FAULT_NONE, 137 },
		{ OUTCOME_RAN, 0, 64, FAULT_NONE, 192 },
		{ OUTCOME_BUSY, 0, 0, FAULT_NONE, 75 },
		{ OUTCOME_SUPERSEDED, 0, 0, FAULT_NONE, 75 },
		{ OUTCOME_LOST, 0, 0, FAULT_NONE, 76 },
		{ OUTCOME_LOST, 3, SIGTERM, FAULT_UNAVAILABLE, 76 },
		{ OUTCOME_TIMEOUT, 0, 0, FAULT_NONE, 124 },
		{ OUTCOME_TIMEOUT, 0, SIGKILL, FAULT_NONE, 124 },
		{ OUTCOME_INTERRUPTED, 0, SIGINT, FAULT_NONE, 130 },
		{ OUTCOME_INTERRUPTED, 0, SIGHUP, FAULT_NONE, 129 },
		{ OUTCOME_ERROR, 0, 0, FAULT_USAGE, 64 },
		{ OUTCOME_ERROR, 0, 0, FAULT_UNAVAILABLE, 69 },
		{ OUTCOME_ERROR, 0, 0, FAULT_SETUP, 69 },
		{ OUTCOME_ERROR, 0, 0, FAULT_DENIED, 77 },
		{ OUTCOME_ERROR, 0, 0, FAULT_UNFIT, 78 },
		{ OUTCOME_ERROR, 0, 0, FAULT_NO_WRITES, 78 },
		{ OUTCOME_ERROR, 0, 0, FAULT_SYSTEM, 71 },
		{ OUTCOME_ERROR, 0, 0, FAULT_NOEXEC, 126 },
		{ OUTCOME_ERROR, 0, 0, FAULT_NOENT, 127 },
		{ OUTCOME_ERROR, 0, 0, FAULT_BUG, 70 },
		{ OUTCOME_ERROR, 0, 0, FAULT_NONE, 70 },
	};
	struct outcome outcome;
	struct config cfg;
	size_t i;

	config_init(&cfg);
	for (i = 0; i < CHECK_COUNT(rows); i++) {
		memset(&outcome, 0, sizeof(outcome));
		outcome.kind = rows[i].kind;
		outcome.status = rows[i].status;
		outcome.signal = rows[i].signal;
		outcome.fault.code = rows[i].code;
		CHECK_EQ(exit_status_of_outcome(&outcome, &cfg), rows[i].want);
	}
}

static void
statuses_by_option(void)
{
	struct outcome outcome = { .kind = OUTCOME_BUSY };
	struct config cfg;

	config_init(&cfg);
	cfg.conflict_status = 0;
	CHECK_EQ(exit_status_of_outcome(&outcome, &cfg), 0);
	cfg.conflict_status = 255;
	CHECK_EQ(exit_status_of_outcome(&outcome, &cfg), 255);
	/* -E is for busy alone. */
	outcome.kind = OUTCOME_SUPERSEDED;
	CHECK_EQ(exit_status_of_outcome(&outcome, &cfg), 75);
	outcome.kind = OUTCOME_ERROR;
	outcome.fault.code = FAULT_UNAVAILABLE;
	CHECK_EQ(exit_status_of_outcome(&outcome, &cfg), 69);
	outcome.kind = OUTCOME_LOST;
	outcome.status = 3;
	CHECK_EQ(exit_status_of_outcome(&outcome, &cfg), 76);
	/* A command that --on-lost warn has let continue counts as OUTCOME_RAN. */
	cfg.on_lost = ON_LOST_WARN;
	CHECK_EQ(exit_status_of_outcome(&outcome, &cfg), 76);
}

static void
words_for_errors(void)
{
	static const char *const rows[] = { [FAULT_NONE] = "error",
		[FAULT_USAGE] = "error",
		[FAULT_UNAVAILABLE] = "unavailable",
		[FAULT_SETUP] = "unavailable",
		[FAULT_TURNED_AWAY] = "unavailable",
		[FAULT_MAX_CLIENTS] = "unavailable",
		[FAULT_DENIED] = "refused",
		[FAULT_UNFIT] = "refused",
		[FAULT_NO_WRITES] = "refused",
		[FAULT_SYSTEM] = "error",
		[FAULT_NOEXEC] = "error",
		[FAULT_NOENT] = "error",
		[FAULT_BUG] = "error" };
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++)
		CHECK_STR(exit_status_outcome_word(OUTCOME_ERROR, (enum fault_code)i), rows[i]);
}

/* The error of an earlier try does not change the word. */
static void
words(void)
{
	static const char *const rows[] = { [OUTCOME_RAN] = "ran",
		[OUTCOME_SKIPPED] = "skipped",
		[OUTCOME_BUSY] = "busy",
		[OUTCOME_SUPERSEDED] = "superseded",
		[OUTCOME_CLOSED] = "closed",
		[OUTCOME_LOST] = "lost",
		[OUTCOME_TIMEOUT] = "timeout",
		[OUTCOME_INTERRUPTED] = "interrupted" };
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++)
		CHECK_STR(exit_status_outcome_word((enum outcome_kind)i, FAULT_UNAVAILABLE),
		    rows[i]);
}

int
main(void)
{
	CHECK_RUN(statuses);
	CHECK_RUN(statuses_by_option);
	CHECK_RUN(words_for_errors);
	CHECK_RUN(words);
	return check_done();
}
