/* SPDX-License-Identifier: MIT */
/*
 * bell: lets one process wake another through four bytes in a file, with futex(2).
 *
 * A futex works across users and containers, and needs no extra file.  inotify(7) would wake all
 * waiters at once, and a user has only 128 instances of it.  The bytes are 0, or the time at which
 * the bell was rung, so others can see for how long a process has not responded.
 */
#ifndef RLOCK_BELL_H
#define RLOCK_BELL_H

#include <stdint.h>
#include <sys/types.h>

#include "util/loop.h"

/* `at` is the bell's offset in the file, a multiple of four.  The listening process has to reset
 * the bytes to 0. */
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

/* Make the loop call fn once, as soon as the bytes are not 0.  Does nothing if l is already
 * listening.  Returns false if l cannot listen.  After a later error, such as a truncated file, l
 * stops listening without calling fn. */
bool bell_listen(struct bell_listener *l, int fd, off_t at);

/* Returns whether l was listening.  If so, the caller has to ring the bell to end l's thread. */
bool bell_stop_listening(struct bell_listener *l);

#endif
