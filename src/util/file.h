/* SPDX-License-Identifier: MIT */
/*
 * file: read a whole file, replace a file in one step, or write to standard output.  If memory
 * ran out while a text was put together, none of it is written, and the function fails.
 */
#ifndef RLOCK_FILE_H
#define RLOCK_FILE_H

#include <limits.h>
#include <stddef.h>
#include <sys/stat.h>

#include "util/buf.h"
#include "util/fault.h"

/* Appends the rest of the file fd to *out.  Returns 0, or -1 with errno; EFBIG
 * means that *out would be longer than max bytes. */
int file_read(int fd, struct buf *out, size_t max);

/* Like file_read, for the file at `path`. */
int file_read_path(const char *path, struct buf *out, size_t max);

/*
 * Replaces the file `target` by a new one that contains text.  The text is
 * first written to a temporary file in the same directory, which is then
 * renamed, so that nobody ever reads half a file.  The new file gets the group
 * and the mode of the old one.  If there was none, or if rlock may not set that
 * group, the new file gets the mode that open(2) would have given it.  Root also
 * keeps the owner.
 *
 * Returns 0, or -1 and a FAULT_SYSTEM, whose text does not name the file.  A symbolic link, or
 * anything else that is not a regular file, is not replaced.
 */
int file_replace(const char *target, const struct buf *text, struct fault *fault);

/* file_leave_directory changes the working directory to /.  After that, file_absolute_path resolves
 * a relative path against the old directory; it returns either `path` or out. */
void file_leave_directory(void);
const char *file_absolute_path(const char *path, char out[PATH_MAX]);

/* Do these results of stat(2) describe the same file?  This is inline because some files set
 * _FILE_OFFSET_BITS, which changes struct stat on 32-bit systems. */
[[maybe_unused]] static inline bool
file_is_same(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* Like strerror(3), but ELOOP means a symbolic link, and EINVAL a file that is not regular. */
const char *file_error_text(int error);

/* Writes the whole text to stdout.  Returns 0, or -1 and sets *fault, for example when the disk is
 * full.  If stdout takes no more, a signal such as SIGTERM ends the wait: the errno of the fault is
 * then EINTR, and the signal stays pending (see signals_pending_fatal). */
int file_write_stdout(const struct buf *text, struct fault *fault);

#endif
