/* SPDX-License-Identifier: MIT */
/*
 * timed_write: a write(2) that does not block for long.  O_NONBLOCK would
 * change stdout or stderr for all processes that share it.  And poll(2) is not
 * enough, since another process may fill the pipe before the write.  So a
 * timer interrupts the write with a signal.
 */
#ifndef RLOCK_TIMED_WRITE_H
#define RLOCK_TIMED_WRITE_H

#include <stddef.h>
#include <sys/types.h>

/*
 * Writes what fd takes within about 20 ms, or 200 ms if the process is preempted just before the
 * write.  Returns the number of bytes, which may be 0, or -1 with errno.  The signal mask and the
 * signal handlers are the same after the call, and no signal from elsewhere is lost.
 */
ssize_t timed_write(int fd, const void *data, size_t len);

#endif
