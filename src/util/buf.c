/* SPDX-License-Identifier: MIT */
/*
 * buf: a buffer of bytes that doubles its capacity when it is full.  len <= cap always holds.
 */
#include "util/buf.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_CAP 256

static int
reserve_space(struct buf *b, size_t more)
{
	size_t cap = b->cap < FIRST_CAP ? FIRST_CAP : b->cap;
	char *data;

	if (more > SIZE_MAX / 2 - b->len)
		return -1;
	while (cap < b->len + more)
		cap *= 2;
	if (cap == b->cap)
		return 0;
	if ((data = realloc(b->data, cap)) == NULL)
		return -1;
	b->data = data;
	b->cap = cap;
	return 0;
}

void
buf_free(struct buf *b)
{
	free(b->data);
	b->data = NULL;
	b->len = b->cap = 0;
}

int
buf_put(struct buf *b, const void *data, size_t len)
{
	if (len == 0)
		return 0;
	if (reserve_space(b, len) == -1)
		return -1;
	memcpy(b->data + b->len, data, len);
	b->len += len;
	return 0;
}

/* Appends the string without its NUL.  Unlike puts(3), this adds no line feed. */
int
buf_puts(struct buf *b, const char *text)
{
	return buf_put(b, text, strlen(text));
}

int
buf_printf(struct buf *b, const char *fmt, ...)
{
	va_list ap;
	int len;

	va_start(ap, fmt);
	len = vsnprintf(NULL, 0, fmt, ap);
	va_end(ap);
	/* vsnprintf also writes a terminating NUL, which b->len does not
	 * count. */
	if (len < 0 || reserve_space(b, (size_t)len + 1) == -1)
		return -1;
	va_start(ap, fmt);
	(void)vsnprintf(b->data + b->len, (size_t)len + 1, fmt, ap);
	va_end(ap);
	b->len += (size_t)len;
	return 0;
}

void
buf_remove_prefix(struct buf *b, size_t len)
{
	if (len == 0)
		return;
	b->len -= len;
	memmove(b->data, b->data + len, b->len);
}
