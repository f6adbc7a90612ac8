/* SPDX-License-Identifier: MIT */
/*
 * background: rlock processes that keep running after the process that the caller waits for has
 * exited.  They must not keep the caller's files or directory open: a pipe's reader would never see
 * EOF, a file would stay locked, and a file system could not be unmounted.
 */
#ifndef RLOCK_BACKGROUND_H
#define RLOCK_BACKGROUND_H

#include "util/loop.h"

/* Redirect each open descriptor to /dev/null, unless `keeps` returns true for it.  Closing them
 * would let rlock reuse a number that an option names as /dev/fd/N. */
void background_drop_files(bool (*keeps)(const void *arg, int fd), const void *arg);

/*
 * Fork a process that calls `start`, runs the loop until it is stopped or a signal such as SIGTERM
 * arrives, and exits.  The child starts a new session, changes to /, and keeps only the descriptors
 * that the loop uses.  Returns once the child has detached, or at once if it cannot be created.
 */
void background_run(struct loop *loop, const char *name, void (*start)(void *arg),
    void *arg);

#endif
