/* SPDX-License-Identifier: MIT */
/* record: what is written is read, and nothing else is. */
#include "local/record.h"

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/system.h"
#include "check.h"

static void
there_and_back(void)
{
	char line[RECORD_SIZE], text[RECORD_TEXT_MAX];
	struct record r, again;

	record_make(&r, RECORD_HELD, kind_parse("j4096"), "rlock:1:0:h ost:%", 0);
	record_format(&r, line);
	record_parse(&again, line);
	CHECK_EQ(again.state, RECORD_HELD);
	CHECK_EQ(again.kind.slots, 4096);
	CHECK_STR(again.text, "rlock:1:0:h ost:%");
	CHECK_EQ(record_left_ms(&again), 0);
	CHECK_EQ(again.written_wall_ms, r.written_wall_ms);
	CHECK(!record_has_foreign_pid(&again));

	/* Version 1.1.0 writes only the first line. */
	strchr(line, '\n')[1] = '\0';
	record_parse(&again, line);
	CHECK_EQ(again.state, RECORD_HELD);
	CHECK_EQ(again.written_wall_ms, 0);
	CHECK(!record_has_foreign_pid(&again));

	memset(text, 'x', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	record_make(&r, RECORD_DONE, kind_parse("x0"), text, 60000);
	record_format(&r, line);
	record_parse(&again, line);
	CHECK_EQ(again.state, RECORD_DONE);
	CHECK_STR(again.text, text);
	CHECK(record_left_ms(&again) > 50000);
	CHECK(record_left_ms(&again) <= 60000);
}

static void
nothing(void)
{
	static const struct record none = { .state = RECORD_NONE };
	char line[RECORD_SIZE];
	struct record r;
	size_t i;

	record_format(&none, line);
	for (i = 0; i < sizeof(line); i++)
		CHECK_EQ(line[i], 0);
	record_parse(&r, line);
	CHECK_EQ(r.state, RECORD_NONE);
	memset(line, 'a', sizeof(line));
	record_parse(&r, line);
	CHECK_EQ(r.state, RECORD_NONE);
	line[0] = '\n';
	record_parse(&r, line);
	CHECK_EQ(r.state, RECORD_NONE);
}

/* A change to any byte of the first line makes the record invalid. */
static void
damaged(void)
{
	char line[RECORD_SIZE], copy[RECORD_SIZE];
	struct record r;
	size_t i, len;

	record_make(&r, RECORD_MIN_HOLD, kind_parse("x0"), "rlock:1:cooling:h:u:1:2:", 5);
	record_format(&r, line);
	len = strcspn(line, "\n") + 1;
	for (i = 0; i < len; i++) {
		memcpy(copy, line, sizeof(copy));
		copy[i] ^= 1;
		record_parse(&r, copy);
		CHECK_EQ(r.state, RECORD_NONE);
		memcpy(copy, line, sizeof(copy));
		memset(copy + i, 0, sizeof(copy) - i); /* cut off */
		record_parse(&r, copy);
		CHECK_EQ(r.state, RECORD_NONE);
	}
}

static void
times(void)
{
	struct record r;

	record_make(&r, RECORD_MIN_HOLD, kind_parse("x0"), "t", INT64_MAX);
	CHECK(record_left_ms(&r) > 0);
	r.until_at = INT64_MIN;
	CHECK_EQ(record_left_ms(&r), 0);
	/* Another boot: the wall clock. */
	strcpy(r.boot, "other");
	r.until_wall_ms = system_wall_ms() + 60000;
	CHECK(record_left_ms(&r) > 50000);
	r.until_wall_ms = INT64_MIN;
	CHECK_EQ(record_left_ms(&r), 0);
}

/* Without the ID of the boot, nobody can tell whether the host has booted since the record was
 * written.  So only the wall clock counts.  This test has to come first, and to run in a process
 * of its own, because a process reads that ID only once. */
static void
unknown_boot(void)
{
	static const struct rlimit no_files = { 0, 0 };
	struct record r;
	int status = -1;
	pid_t pid = fork();

	if (pid == 0) {
		if (setrlimit(RLIMIT_NOFILE, &no_files) == -1)
			_exit(2);
		record_make(&r, RECORD_MIN_HOLD, kind_parse("x0"), "t", 60000);
		if (strcmp(r.boot, "-") != 0 || record_left_ms(&r) <= 0)
			_exit(3);
		r.until_wall_ms = system_wall_ms() - 1;
		_exit(record_left_ms(&r) == 0 ? 0 : 1);
	}
	CHECK_EQ(waitpid(pid, &status, 0), pid);
	CHECK_EQ(status, 0);
}

int
main(void)
{
	CHECK_RUN(unknown_boot);
	CHECK_RUN(there_and_back);
	CHECK_RUN(nothing);
	CHECK_RUN(damaged);
	CHECK_RUN(times);
	return check_done();
}
