/* SPDX-License-Identifier: MIT */
/* pid_range: which process IDs a range has, and in which order. */
#include "section/pid_range.h"

#include "check.h"
#include "util/process_table.h"

static pid_t limit;

pid_t
process_pid_limit(void)
{
	return limit;
}

/* `ids` ends with 0. */
static void
check_range(pid_t from, pid_t to, const pid_t *ids)
{
	const struct pid_range whole = { from, to };
	struct pid_range rest = whole;

	for (; *ids != 0; ids++) {
		CHECK_EQ(pid_range_next(&rest), *ids);
		CHECK(pid_range_has(whole, *ids));
	}
	CHECK_EQ(pid_range_next(&rest), 0);

	CHECK(!pid_range_has(whole, from));
	CHECK(!pid_range_has(whole, to + 1));
	CHECK(!pid_range_has(whole, 299));
}

static const pid_t NONE[] = { 0 };

static void
ids_ascend(void)
{
	limit = 32768;
	check_range(7, 9, (const pid_t[]) { 8, 9, 0 });
	check_range(500, 500, NONE);
}

static void
ids_wrap_around_to_300(void)
{
	limit = 32768;
	check_range(32765, 301, (const pid_t[]) { 32766, 32767, 300, 301, 0 });
	limit = 4194304;
	check_range(4194303, 300, (const pid_t[]) { 300, 0 });
}

static void
range_is_empty_if_an_end_or_the_limit_is_unknown(void)
{
	limit = 32768;
	check_range(0, 500, NONE);
	check_range(32765, 0, NONE);
	limit = 0;
	check_range(32765, 301, NONE);
}

static void
drop_far_from_the_limit_is_not_a_wrap(void)
{
	limit = 4194304;
	check_range(32765, 301, NONE);
}

int
main(void)
{
	CHECK_RUN(ids_ascend);
	CHECK_RUN(ids_wrap_around_to_300);
	CHECK_RUN(range_is_empty_if_an_end_or_the_limit_is_unknown);
	CHECK_RUN(drop_far_from_the_limit_is_not_a_wrap);
	return check_done();
}
