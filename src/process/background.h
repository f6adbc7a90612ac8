/* SPDX-License-Identifier: MIT */
/*
 * background: processes of rlock that stay after the one that the caller waits
 * for.  They must not keep a pipe open that somebody reads to its end, a file
 * that somebody has locked, or a file system that somebody wants to unmount.
 */
#ifndef RLOCK_BACKGROUND_H
#define RLOCK_BACKGROUND_H

#include <stdbool.h>

#include "util/loop.h"

/* Replace each open descriptor by /dev/null, unless `keeps` says otherwise.  The
 * numbers stay taken, since an option may name /dev/fd/N. */
void background_drop_files(bool (*keeps)(const void *arg, int fd), const void *arg);

/*
 * Fork a process that calls `start`, runs the loop until it is stopped or a
 * signal such as SIGTERM arrives, and exits.  It has a session of its own, no
 * working directory but /, and no descriptors but those that the loop watches.
 * Returns when that is so, or at once if there is no new process.
 */
void background_run(struct loop *loop, const char *name, void (*start)(void *arg),
    void *arg);

#endif
