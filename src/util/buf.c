/* SPDX-License-Identifier: MIT */
#include "util/buf.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_CAP 256

/* Makes room for `more` bytes.  If that is impossible, marks the buffer as failed, and returns
 * false. */
static bool
reserve_space(struct buf *b, size_t more)
{
	size_t cap = b->cap < FIRST_CAP ? FIRST_CAP : b->cap;
	char *data = NULL;

	if (!b->failed && more <= SIZE_MAX / 2 - b->len) {
		while (cap < b->len + more)
			cap *= 2;
		if (cap == b->cap)
			data = b->data;
		else
			data = realloc(b->data, cap);
	}

	b->failed = data == NULL;
	if (b->failed)
		return false;
	b->data = data;
	b->cap = cap;
	return true;
}

void
buf_free(struct buf *b)
{
	free(b->data);
	*b = (struct buf) { 0 };
}

void
buf_put(struct buf *b, const void *data, size_t len)
{
	if (len == 0 || !reserve_space(b, len))
		return;
	memcpy(b->data + b->len, data, len);
	b->len += len;
}

void
buf_puts(struct buf *b, const char *text)
{
	buf_put(b, text, strlen(text));
}

void
buf_printf(struct buf *b, const char *fmt, ...)
{
	/* vsnprintf also writes a terminating NUL, which b->len does not count.  Most texts fit
	 * into the space that is left, and the others do at the second try. */
	for (size_t size = 1; reserve_space(b, size);) {
		size_t room = b->cap - b->len;
		va_list ap;

		va_start(ap, fmt);
		int len = vsnprintf(b->data + b->len, room, fmt, ap);
		va_end(ap);

		if (len < 0) {
			b->failed = true;
			return;
		}
		if ((size_t)len < room) {
			b->len += (size_t)len;
			return;
		}
		size = (size_t)len + 1;
	}
}

char *
buf_to_string(struct buf *b)
{
	buf_put(b, "", 1);
	return b->failed ? NULL : b->data;
}

void
buf_remove_prefix(struct buf *b, size_t len)
{
	if (len == 0)
		return;
	b->len -= len;
	memmove(b->data, b->data + len, b->len);
}
