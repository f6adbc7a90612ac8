/* SPDX-License-Identifier: MIT */
/*
 * buf: a byte buffer that grows as bytes are appended.  The caller owns it.  A
 * struct of zeros is an empty buffer.
 *
 * Appending returns no error.  If memory runs out, the buffer is marked as failed, and
 * ignores all further bytes.  So it is enough to check `failed` once, before the bytes are used.
 */
#ifndef RLOCK_BUF_H
#define RLOCK_BUF_H

#include <stddef.h>

struct buf {
	char	*data;		/* len <= cap bytes in use, no terminating NUL */
	size_t	 len;
	size_t	 cap;
	bool	 failed;	/* memory ran out, so bytes are missing at the end */
};

/* Frees the bytes; *b is then an empty buffer. */
void buf_free(struct buf *b);

/* Append bytes, a string (without a NUL or a line feed after it), or formatted text. */
void buf_put(struct buf *b, const void *data, size_t len);
void buf_puts(struct buf *b, const char *text);
void buf_printf(struct buf *b, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Appends a NUL, and returns the bytes as a string.  Returns NULL if the buffer has failed. */
char *buf_to_string(struct buf *b);

/* Removes the first len bytes; len is at most b->len. */
void buf_remove_prefix(struct buf *b, size_t len);

#endif
