/* SPDX-License-Identifier: MIT */
/*
 * text_file: reads a file that a person has saved, and that may contain a
 * password.  The file is in UTF-8, may have byte order marks, and its lines end in
 * LF or CRLF.  It may be a pipe, of which no more is read than the caller asks for.
 */
#ifndef RLOCK_TEXT_FILE_H
#define RLOCK_TEXT_FILE_H

#include <stdint.h>

#include "util/fault.h"

#define TEXT_FILE_MAX	(1024 * 1024)	/* the most bytes in a file, or in its first line */
/* The most bytes with TEXT_FILE_WHOLE_LONG, which is for a crontab that --crontab has converted.
 * The conversion can turn a line of 33 bytes into one of 1,006. */
#define TEXT_FILE_LONG_MAX	(64 * TEXT_FILE_MAX)

#define TEXT_FILE_BYTE_ORDER_MARK	"\xef\xbb\xbf"

enum text_file_part { TEXT_FILE_WHOLE, TEXT_FILE_WHOLE_LONG, TEXT_FILE_FIRST_LINE };

/*
 * Returns the text with LF as line end, or the first line without its
 * end.  The caller frees it with text_free_secret; no other copy is left in
 * memory.  If *wait_ms is positive, it limits the wait for a pipe, and the time
 * that has passed is subtracted, down to 1.  wait_ms may be NULL.
 *
 * Returns NULL and a fault that gives the reason, but not the path.
 */
char *text_file_read(const char *path, enum text_file_part part,
    int64_t *wait_ms, struct fault *fault);

/* Like text_file_read, for standard input.  Passing /dev/stdin to text_file_read would fail for a
 * socket, and for another user's pipe, as under sudo. */
char *text_file_read_stdin(enum text_file_part part, struct fault *fault);

#endif
