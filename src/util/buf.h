/* SPDX-License-Identifier: MIT */
/*
 * buf: a byte buffer that grows as bytes are appended.  The caller owns it.  A
 * struct of zeros is an empty buffer.
 */
#ifndef RLOCK_BUF_H
#define RLOCK_BUF_H

#include <stddef.h>

struct buf {
	char	*data;		/* len bytes in use, no terminating NUL */
	size_t	 len;
	size_t	 cap;
};

/* Frees the bytes; *b is then an empty buffer. */
void buf_free(struct buf *b);

/* These functions append to *b.  They return 0, or -1 if there is no memory; *b is then
 * unchanged. */
int buf_put(struct buf *b, const void *data, size_t len);
int buf_puts(struct buf *b, const char *text);
int buf_printf(struct buf *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Removes the first len bytes; len is at most b->len. */
void buf_remove_prefix(struct buf *b, size_t len);

#endif
