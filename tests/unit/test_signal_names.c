/* SPDX-License-Identifier: MIT */
/*
 * signame: every signal there and back, the spellings that kill(1) takes, and
 * what is no signal.
 */
#include <signal.h>

#include "util/signal_names.h"
#include "check.h"

static void
round_trip(void)
{
	char name[32], digits[16];
	int number;

	for (number = 1; number <= SIGRTMAX; number++) {
		/* The C library's own between the classic and SIGRTMIN. */
		snprintf(digits, sizeof(digits), "%d", number);
		CHECK_EQ(signal_parse(digits), number);
		if (number > 31 && number < SIGRTMIN)
			continue;
		CHECK(signal_name(number, name, sizeof(name)) == name);
		CHECK_LACKS(name, "signal");
		CHECK_EQ(signal_parse(name), number);
		CHECK_EQ(signal_parse(name + strlen("SIG")), number);
	}
}

static void
spellings(void)
{
	const struct {
		const char *text;
		int number;
	} rows[] = {
		{ "TERM", SIGTERM },
		{ "SIGTERM", SIGTERM },
		{ "term", SIGTERM },
		{ "sigterm", SIGTERM },
		{ "SigTerm", SIGTERM },
		{ "15", 15 },
		{ "015", 15 },
		{ "CLD", SIGCHLD },
		{ "IOT", SIGABRT },
		{ "POLL", SIGIO },
		{ "RTMIN", SIGRTMIN },
		{ "SIGRTMIN", SIGRTMIN },
		{ "rtmin+3", SIGRTMIN + 3 },
		{ "RTMIN+0", SIGRTMIN },
		{ "RTMAX", SIGRTMAX },
		{ "RTMAX-2", SIGRTMAX - 2 },
		{ "RTMAX-30", SIGRTMAX - 30 },
		{ "RTMIN+30", SIGRTMIN + 30 },
	};
	static const char *const bad[] = {
		"",
		"0",
		"00",
		"-1",
		"+15",
		"65",
		"4294967311",
		"SIG",
		"SIGSIG",
		"SIGSIGTERM",
		"SIG15",
		"TERM ",
		" TERM",
		"TERMX",
		"TER",
		"RTMIN-1",
		"RTMAX+1",
		"RTMIN+",
		"RTMIN+x",
		"RTMIN+31",
		"RTMIN+99999999999999999999",
		"RTMAX-31",
		"RTMIN +1",
		"RTMINX",
		"15 ",
		"1e1",
		"EXIT",
		"NULL",
		"T\xc3\x89RM",
	};
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++)
		check_eq(signal_parse(rows[i].text), rows[i].number, rows[i].text, __FILE__,
		    __LINE__);
	for (i = 0; i < CHECK_COUNT(bad); i++)
		check_eq(signal_parse(bad[i]), -1, bad[i], __FILE__, __LINE__);
}

static void
names(void)
{
	char out[32], tiny[3];

	CHECK_STR(signal_name(SIGTERM, out, sizeof(out)), "SIGTERM");
	CHECK_STR(signal_name(SIGCHLD, out, sizeof(out)), "SIGCHLD");
	CHECK_STR(signal_name(SIGABRT, out, sizeof(out)), "SIGABRT");
	CHECK_STR(signal_name(SIGRTMIN, out, sizeof(out)), "SIGRTMIN");
	CHECK_STR(signal_name(SIGRTMIN + 3, out, sizeof(out)), "SIGRTMIN+3");
	CHECK_STR(signal_name(99, out, sizeof(out)), "signal 99");
	CHECK_STR(signal_name(0, out, sizeof(out)), "signal 0");
	CHECK_STR(signal_name(-1, out, sizeof(out)), "signal -1");
	CHECK_STR(signal_name(SIGTERM, tiny, sizeof(tiny)), "SI");
}

int
main(void)
{
	CHECK_RUN(round_trip);
	CHECK_RUN(spellings);
	CHECK_RUN(names);
	return check_done();
}
