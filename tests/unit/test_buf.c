/* SPDX-License-Identifier: MIT */
/*
 * buf: appending, growing past the first capacity, dropping, and sizes that
 * can't be had.
 */
#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "util/buf.h"
#include "util/file.h"
#include "check.h"

static void
empty(void)
{
	struct buf b = { 0 };

	buf_put(&b, NULL, 0);
	buf_puts(&b, "");
	buf_remove_prefix(&b, 0);
	CHECK_EQ(b.len, 0);
	buf_free(&b);
	buf_free(&b);
	CHECK(b.data == NULL && b.cap == 0);
}

static void
append(void)
{
	struct buf b = { 0 };

	buf_puts(&b, "ab");
	buf_put(&b, "\0\xff", 2);
	buf_printf(&b, "%d%s", -7, "x");
	buf_printf(&b, "%s", "");
	CHECK_EQ(b.len, 7);
	CHECK(memcmp(b.data, "ab\0\xff-7x", 7) == 0);
	buf_free(&b);
}

/* Every length around the powers of two, by each way of appending. */
static void
grow(void)
{
	static char text[5000];
	struct buf b;
	size_t len, i;

	memset(text, 'x', sizeof(text) - 1);
	for (len = 250; len < sizeof(text); len += len % 256 < 250 ? 1 : 3) {
		memset(&b, 0, sizeof(b));
		buf_printf(&b, "%.*s", (int)len, text);
		CHECK_EQ(b.len, len);
		buf_put(&b, text, len);
		CHECK_EQ(b.len, 2 * len);
		CHECK(b.len <= b.cap);
		buf_free(&b);
	}
	memset(&b, 0, sizeof(b));
	for (i = 0; i < 100000; i++)
		buf_put(&b, &"0123456789"[i % 10], 1);
	CHECK_EQ(b.len, 100000);
	for (i = 0; i < b.len; i++)
		if (b.data[i] != "0123456789"[i % 10])
			break;
	CHECK_EQ(i, 100000);
	buf_free(&b);
}

static void
drop(void)
{
	struct buf b = { 0 };

	buf_puts(&b, "hello");
	buf_remove_prefix(&b, 2);
	CHECK_EQ(b.len, 3);
	CHECK(memcmp(b.data, "llo", 3) == 0);
	buf_remove_prefix(&b, 3);
	CHECK_EQ(b.len, 0);
	buf_puts(&b, "again");
	CHECK_EQ(b.len, 5);
	buf_free(&b);
}

static void
too_large(void)
{
	static const size_t sizes[] = { SIZE_MAX, SIZE_MAX - 1, SIZE_MAX - 3, SIZE_MAX / 2,
		SIZE_MAX / 2 - 1 };
	struct buf b = { 0 };
	size_t i;

	for (i = 0; i < CHECK_COUNT(sizes); i++) {
		buf_puts(&b, "abc");
		CHECK(!b.failed);
		buf_put(&b, "x", sizes[i]);
		CHECK(b.failed);
		/* Bytes that would fit must not follow the gap. */
		buf_puts(&b, "d");
		buf_printf(&b, "%d", 5);
		CHECK(buf_to_string(&b) == NULL);
		CHECK_EQ(b.len, 3);
		CHECK(memcmp(b.data, "abc", 3) == 0);
		buf_free(&b);
	}
}

/* A text with a gap must not replace a report, or be printed as if it were complete. */
static void
failed_text_is_not_written(void)
{
	char directory[] = "/tmp/rlock-test-XXXXXX", path[64];
	struct buf b = { 0 };
	struct fault fault;

	buf_puts(&b, "abc");
	buf_put(&b, "x", SIZE_MAX);
	CHECK_EQ(file_write_stdout(&b, &fault), -1);
	CHECK_STR(FAULT_TEXT(&fault), "out of memory");
	CHECK(mkdtemp(directory) != NULL);
	snprintf(path, sizeof(path), "%s/report", directory);
	CHECK_EQ(file_replace(path, &b, &fault), -1);
	CHECK_STR(FAULT_TEXT(&fault), strerror(ENOMEM));
	CHECK_EQ(rmdir(directory), 0);
	buf_free(&b);
}

int
main(void)
{
	CHECK_RUN(empty);
	CHECK_RUN(append);
	CHECK_RUN(grow);
	CHECK_RUN(drop);
	CHECK_RUN(too_large);
	CHECK_RUN(failed_text_is_not_written);
	return check_done();
}
