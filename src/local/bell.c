/* SPDX-License-Identifier: MIT */
/*
 * bell: another user may truncate the file at any time, and reading the mapped memory would then
 * raise SIGBUS, so only futex(2) reads that memory, and fails with EFAULT instead.
 */
#include "local/bell.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "util/signals.h"
#include "util/system.h"

/* From linux/futex.h, which musl does not provide. */
#define FUTEX_WAIT 0
#define FUTEX_WAKE 1

/* The newest 32-bit systems have only futex_time64. */
#ifndef SYS_futex
#define SYS_futex SYS_futex_time64
#endif

struct mapping {
	char *page;
	size_t offset; /* of the bell in the page */
};

static bool
map_bell(struct mapping *m, int fd, off_t at)
{
	m->offset = (size_t)(at % sysconf(_SC_PAGESIZE));
	m->page = mmap(NULL, m->offset + sizeof(uint32_t), PROT_READ, MAP_SHARED, fd,
	    at - (off_t)m->offset);
	return m->page != MAP_FAILED;
}

static void
unmap_bell(const struct mapping *m)
{
	munmap(m->page, m->offset + sizeof(uint32_t));
}

static long
call_futex(const struct mapping *m, int op, int value)
{
	return syscall(SYS_futex, m->page + m->offset, op, value, NULL, NULL, 0);
}

void
bell_ring(int fd, off_t at)
{
	uint32_t now = (uint32_t)system_now();
	struct mapping m;

	now -= now == 0;
	if (pwrite(fd, &now, sizeof(now), at) == -1)
		signals_discard_after_write(errno, NULL);

	if (!map_bell(&m, fd, at))
		return;
	(void)call_futex(&m, FUTEX_WAKE, INT_MAX);
	unmap_bell(&m);
}

int64_t
bell_rung_ms_ago(int fd, off_t at)
{
	uint32_t rung_at;

	if (pread(fd, &rung_at, sizeof(rung_at), at) != sizeof(rung_at) || rung_at == 0)
		return -1;
	return (uint32_t)((uint32_t)system_now() - rung_at);
}

/* The argument of the thread.  The thread frees it, because it may outlive the listener. */
struct listening {
	struct mapping bell;
	int pipe_fd;
};

static void *
wait_for_bell(void *arg)
{
	struct listening *t = arg;
	long status;

	do
		status = call_futex(&t->bell, FUTEX_WAIT, 0);
	while (status == -1 && errno == EINTR);
	if ((status == 0 || errno == EAGAIN) && write(t->pipe_fd, "", 1) == -1)
		errno = 0; /* nobody listens any more */

	close(t->pipe_fd);
	unmap_bell(&t->bell);
	free(t);
	return NULL;
}

bool
bell_stop_listening(struct bell_listener *l)
{
	int fd = l->watch.fd;

	loop_watch_remove(l->loop, &l->watch);
	if (fd != -1)
		close(fd);
	return fd != -1;
}

static void
bell_on_end_of_thread(void *arg, short revents)
{
	struct bell_listener *l = arg;

	(void)bell_stop_listening(l);
	if ((revents & POLLIN) != 0)
		l->fn(l->arg);
}

/* Returns the read end of a pipe that the thread writes to, or -1. */
static int
start_thread(struct listening *t)
{
	pthread_t thread;
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) == -1)
		return -1;

	t->pipe_fd = ends[1];
	if (pthread_create(&thread, NULL, wait_for_bell, t) == 0) {
		pthread_detach(thread);
		return ends[0];
	}

	close(ends[0]);
	close(ends[1]);
	return -1;
}

bool
bell_listen(struct bell_listener *l, int fd, off_t at)
{
	if (l->watch.fd != -1)
		return true;

	struct listening *t = malloc(sizeof(*t));
	if (t != NULL && map_bell(&t->bell, fd, at)) {
		if ((l->watch.fd = start_thread(t)) != -1) {
			loop_watch_add(l->loop, &l->watch);
			return true;
		}
		unmap_bell(&t->bell);
	}

	free(t);
	return false;
}

void
bell_listener_init(struct bell_listener *l, struct loop *loop, void (*fn)(void *), void *arg)
{
	*l = (struct bell_listener) { .loop = loop, .fn = fn, .arg = arg };
	l->watch = (struct loop_watch) {
		.fd = -1, .events = POLLIN, .fn = bell_on_end_of_thread, .arg = l
	};
}
