/* SPDX-License-Identifier: MIT */
/*
 * bell: lets one process wake another through four bytes in a file, with futex(2).
 *
 * That works across users and containers, and needs no further file.  inotify(7) would wake all
 * waiters at once, and a user has only 128 instances of it.  The bytes are 0, or the time at which
 * the bell was rung, so others can see for how long a process has not reacted.
 */
#ifndef RLOCK_BELL_H
#define RLOCK_BELL_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "util/loop.h"

/* `at` is the place in the file, a multiple of four.  The listener sets the bytes to 0 again. */
void bell_ring(int fd, off_t at);

/* Returns how long ago the bell was rung, or -1 if the bytes are 0. */
int64_t bell_rung_ms_ago(int fd, off_t at);

struct bell_listener {
	struct loop		*loop;
	struct loop_watch	 watch;		/* a pipe from the thread that waits */
	void			(*fn)(void *arg);
	void			*arg;
};

void bell_listener_init(struct bell_listener *l, struct loop *loop, void (*fn)(void *),
    void *arg);

/* Let the loop call fn once, as soon as the bytes are not 0.  Does nothing if l listens already.
 * Returns false if it cannot listen; it may also stop later without a call. */
bool bell_listen(struct bell_listener *l, int fd, off_t at);

/* Returns whether l was listening.  Then ring the bell, so that its thread ends. */
bool bell_stop_listening(struct bell_listener *l);

#endif
