/* SPDX-License-Identifier: MIT */
#include "util/log_writer.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/descriptors.h"
#include "util/file.h"
#include "util/loop.h"
#include "util/signals.h"
#include "util/system.h"
#include "util/system_log.h"
#include "util/timed_write.h"

/* how long the log does not try again after stderr was full */
#define PAUSE_MS 1000
#define NOT_PAUSED INT64_MIN
#define WRITE_MS 20	    /* after this time, no further line of the backlog is begun */
#define FINISH_MS 300	    /* how long log_writer_finish itself waits */
#define OWN_READER_MS 60000 /* the longest wait for a stderr pipe that is open for reading, too */

/* This state is static, because all logs of a process write to the same stderr. */
static int64_t paused_until = NOT_PAUSED; /* write nothing before this time */
static bool is_buffered;		  /* adding a line does not flush the backlog */
static bool progress_drawn;		  /* the terminal shows a progress line */
static struct log_writer_backlog own_backlog, *backlog = &own_backlog;
/* log_writer_let_go_of_pipe sets these O_PATH descriptors.  closed_pipe serves to reopen the pipe
 * that was stderr.  other_process is the directory /proc/PID of the process whose stderr gets a
 * line if that pipe fails. */
static int closed_pipe = -1, other_process = -1;

/* --- stderr --------------------------------------------------------------- */

static ssize_t
write_to(int fd, const char *text, size_t len)
{
	struct pollfd pfd = { .fd = fd, .events = POLLOUT };
	sigset_t mask, pending;

	if (poll(&pfd, 1, 0) != 1)
		return 0;
	if (pfd.revents != POLLOUT)
		return -1;

	/* Block SIGPIPE, SIGXFSZ and SIGTTOU: a terminal with TOSTOP set would
	 * pause rlock when it writes from the background. */
	signals_block(NULL, &mask);
	sigpending(&pending);
	ssize_t n = timed_write(fd, text, len);
	if (n == -1)
		signals_discard_after_write(errno, &pending);
	signals_change_mask(SIG_SETMASK, &mask, NULL);
	return n;
}

static int
open_again(int dir, const char *directory, int fd)
{
	char path[40];

	snprintf(path, sizeof(path), "%s/%d", directory, fd);
	return openat(dir, path, O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
}

static ssize_t
write_and_close(int fd, const char *text, size_t len)
{
	if (fd == -1)
		return -1;

	ssize_t n = write_to(fd, text, len);
	close(fd);
	return n;
}

/* Returns how many bytes stderr has taken, or -1 if it will never take any. */
static ssize_t
write_some(const char *text, size_t len)
{
	if (closed_pipe == -1)
		return write_to(STDERR_FILENO, text, len);

	ssize_t n = write_and_close(open_again(AT_FDCWD, "/proc/self/fd", closed_pipe), text, len);
	if (n != -1)
		return n;
	return write_and_close(open_again(other_process, "fd", STDERR_FILENO), text, len);
}

void
log_writer_let_go_of_pipe(pid_t other)
{
	struct stat own, its;
	char path[40];

	if (fstat(STDERR_FILENO, &own) == -1 || !(S_ISFIFO(own.st_mode) || S_ISSOCK(own.st_mode)))
		return;

	snprintf(path, sizeof(path), "/proc/%d", (int)other);
	other_process = open(path, O_PATH | O_CLOEXEC);

	/* A socket, or the pipe of another user, cannot be opened again.  If it is also the stderr
	 * of `other`, keep it open: losing the messages would be worse than making its reader
	 * wait. */
	int fd = open_again(AT_FDCWD, "/proc/self/fd", STDERR_FILENO);
	if (fd != -1)
		close(fd);
	else if (fstatat(other_process, "fd/2", &its, 0) == 0 && file_is_same(&its, &own))
		return;

	closed_pipe = open("/proc/self/fd/2", O_PATH | O_CLOEXEC);
	if (closed_pipe != -1)
		dup2(STDIN_FILENO, STDERR_FILENO); /* that is /dev/null */
}

/* --- the progress line ---------------------------------------------------- */

void
log_writer_draw_progress(const char *text, size_t len)
{
	if (write_some(text, len) > 0)
		progress_drawn = true;
}

void
log_writer_erase_progress(void)
{
	if (!progress_drawn)
		return;

	/* If stderr can't be written to, the line stays on the screen. */
	(void)write_some("\r\033[K", 4);
	progress_drawn = false;
}

/* --- the backlog ---------------------------------------------------------- */

static size_t
first_line_len(void)
{
	const char *end = memchr(backlog->text, '\n', backlog->len);

	return end == NULL ? backlog->len : (size_t)(end + 1 - backlog->text);
}

static void
remove_from_backlog(size_t len)
{
	backlog->len -= len;
	memmove(backlog->text, backlog->text + len, backlog->len);
}

static void
add_to_backlog(const char *line, size_t len, bool needs_v)
{
	size_t counted = needs_v ? backlog->len + len : len;

	if (counted > sizeof(backlog->text) / 2) {
		backlog->dropped++;
		return;
	}

	for (; backlog->len + len > sizeof(backlog->text); backlog->dropped++)
		remove_from_backlog(first_line_len());
	memcpy(backlog->text + backlog->len, line, len);
	backlog->len += len;
}

/*
 * Writes the backlog to stderr, and returns whether it is empty now.  Each line is a write of its
 * own, so that a pipe does not mix it with the output of others.
 *
 * If the lines have waited only because the log is buffered, not because stderr was full, they are
 * few.  So WRITE_MS does not apply as long as stderr takes each of them whole.  On a busy host,
 * WRITE_MS could pass before they are written, and the rest would then wait for the next flush,
 * which may never come.
 */
static bool
write_backlog(void)
{
	int64_t until = system_now_plus(WRITE_MS);
	bool keeps_up = is_buffered && paused_until == NOT_PAUSED;
	ssize_t n;

	log_writer_erase_progress();
	do {
		size_t len = first_line_len();
		n = write_some(backlog->text, len);
		keeps_up = keeps_up && n == (ssize_t)len;
		remove_from_backlog(n == -1 ? backlog->len : (size_t)n);
	} while (n > 0 && backlog->len > 0 && (keeps_up || system_now() < until));
	return backlog->len == 0;
}

void
log_writer_flush(void)
{
	system_log_flush();
	if (backlog->len > 0 && system_now() >= paused_until)
		paused_until = write_backlog() ? NOT_PAUSED : system_now_plus(PAUSE_MS);
}

void
log_writer_set_buffered(bool buffered)
{
	log_writer_flush();
	is_buffered = buffered;
}

void
log_writer_add_line(const char *line, size_t len, bool needs_v)
{
	add_to_backlog(line, len, needs_v);
	if (!is_buffered)
		log_writer_flush();
}

void
log_writer_move_backlog(struct log_writer_backlog *to)
{
	memcpy(to->text, backlog->text, backlog->len);
	to->len = backlog->len;
	to->dropped = backlog->dropped;
	backlog = to;
}

void
log_writer_leave_backlog(void)
{
	backlog = &own_backlog;
	backlog->len = backlog->dropped = 0;
}

bool
log_writer_has_backlog(void)
{
	return backlog->len > 0;
}

size_t
log_writer_dropped_lines(void)
{
	return backlog->dropped;
}

/* --- the end of the process ----------------------------------------------- */

/* Returns false if the time `until` or a signal came first. */
static bool
wait_and_write_backlog(int64_t until)
{
	int wait_ms = until == TIME_NEVER ? -1 : FINISH_MS / 3;

	while (backlog->len > 0 && !write_backlog()) {
		if (system_now() >= until || signals_pending_fatal() != 0)
			return false;
		loop_wait_until_writable(STDERR_FILENO, wait_ms);
	}
	return true;
}

/* If stderr is a pipe that is also open for reading, this process counts as a reader, so the kernel
 * cannot report that the real reader has ended.  The wait then needs a time limit. */
static bool
is_own_reader(void)
{
	struct stat st;

	return fstat(STDERR_FILENO, &st) == 0 && S_ISFIFO(st.st_mode) &&
	    (fcntl(STDERR_FILENO, F_GETFL) & O_ACCMODE) == O_RDWR;
}

static bool
is_stderr(const void *, int fd)
{
	return fd == STDERR_FILENO;
}

/* This child may wait long for stderr, so it closes all other descriptors: somebody may be waiting
 * for the end of a pipe, or for a lock on a file, that the child has inherited. */
static void
write_backlog_in_child(void)
{
	descriptors_drop(-1, is_stderr, NULL);
	if (chdir("/") == 0)
		system_set_process_name("lock-message");

	int64_t until = is_own_reader() ? system_now_plus(OWN_READER_MS) : TIME_NEVER;
	(void)wait_and_write_backlog(until);
	_exit(0);
}

void
log_writer_finish(void)
{
	backlog->dropped = 0;
	system_log_flush();

	if (backlog->len == 0 || wait_and_write_backlog(system_now_plus(FINISH_MS)))
		return;

	/* Process 1 has to wait itself, because the kernel would kill its child when it exits. */
	pid_t pid = getpid() != 1 ? fork() : -1;
	if (pid == 0)
		write_backlog_in_child();
	if (pid == -1)
		(void)wait_and_write_backlog(TIME_NEVER);
}
