/* SPDX-License-Identifier: MIT */
#define _FILE_OFFSET_BITS 64

#include "process/mark.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "util/system.h"
#include "process/process_table.h"

/* The number of the byte: MAGIC, a process ID, and random bits. */
#define MAGIC INT64_C(0x726c)
#define PID_BITS 22
#define RANDOM_BITS 26

#define SHADOW_DISTANCE (INT64_C(1) << (PID_BITS + RANDOM_BITS))
#define RELEASE_MAX_MS 1000

#define TOKENS_NAME "rlock-section-%" PRId64
#define MARKS_MAX 64
#define ANCESTORS_MAX 256

struct marks {
	int count;
	int64_t bytes[MARKS_MAX];
};

/* --- marks in /proc ------------------------------------------------------- */

/* Reads a small file into text, which is "" if that fails. */
static size_t
read_text(int dir, const char *path, char *text, size_t cap)
{
	int fd = openat(dir, path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd == -1 ? 0 : read(fd, text, cap - 1);

	if (fd != -1)
		close(fd);
	text[n > 0 ? n : 0] = '\0';
	return n > 0 ? (size_t)n : 0;
}

static bool
has_byte(const struct marks *marks, int64_t byte)
{
	int i;

	for (i = 0; i < marks->count; i++)
		if (marks->bytes[i] == byte)
			return true;
	return false;
}

static DIR *
open_proc_directory(pid_t pid, const char *name)
{
	char path[48];

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, name);
	return opendir(path);
}

/* A lock is a line such as "lock: 1: OFDLCK ADVISORY WRITE -1 00:06:5 FIRST
 * LAST".  Unlike stat(2), reading these files never waits for a file system. */
static void
read_marks(pid_t pid, struct marks *marks)
{
	DIR *dir = open_proc_directory(pid, "fdinfo");
	const struct dirent *entry;
	char text[8192];
	const char *at;
	int64_t byte;

	marks->count = 0;
	while (dir != NULL && (entry = readdir(dir)) != NULL) {
		read_text(dirfd(dir), entry->d_name, text, sizeof(text));
		for (at = text; (at = strstr(at, " OFDLCK ")) != NULL; at++)
			if (sscanf(at, "%*s %*s %*s %*s %*s %" SCNd64, &byte) ==
				1 &&
			    byte >> (PID_BITS + RANDOM_BITS) == MAGIC &&
			    marks->count < MARKS_MAX && !has_byte(marks, byte))
				marks->bytes[marks->count++] = byte;
	}
	if (dir != NULL)
		closedir(dir);
}

bool
mark_is_in_process(const struct mark *m, pid_t pid)
{
	struct marks marks;

	read_marks(pid, &marks);
	return has_byte(&marks, m->byte);
}

/* --- the mark itself ------------------------------------------------------ */

static pid_t
front_of(int64_t byte)
{
	return (pid_t)(byte >> RANDOM_BITS & ((1 << PID_BITS) - 1));
}

pid_t
mark_front(const struct mark *m)
{
	return front_of(m->byte);
}

static struct flock
lock_on_byte(const struct mark *m, short type)
{
	return (struct flock) {
		.l_type = type, .l_start = m->byte, .l_len = 1
	};
}

bool
mark_is_open(const struct mark *m)
{
	struct flock seen = lock_on_byte(m, F_WRLCK);

	if (fcntl(m->fd, F_OFD_GETLK, &seen) == -1)
		return true;
	/* Another program may have locked the whole file.  For writing, that is
	 * possible only after the mark has gone. */
	return seen.l_type == F_RDLCK ?
	    !m->can_wait :
	    seen.l_type == F_WRLCK && seen.l_start == m->byte;
}

void
mark_wait(const struct mark *m)
{
	struct flock wanted = lock_on_byte(m, F_WRLCK);

	wanted.l_len = 2; /* so that nobody takes this lock for a mark */
	(void)fcntl(m->fd, F_OFD_SETLKW, &wanted);
}

/* Returns the start of some lock on a single byte in this range, or 0. */
static int64_t
find_locked_byte(int fd, int64_t from, int64_t to)
{
	struct flock seen = {
		.l_type = F_WRLCK, .l_start = from, .l_len = to - from
	};

	return from < to && fcntl(fd, F_OFD_GETLK, &seen) == 0 &&
		seen.l_type != F_UNLCK && seen.l_len == 1 ?
	    seen.l_start :
	    0;
}

/* Is there a shadow in this range whose mark has gone? */
static bool
is_release_due(int fd, int64_t from, int64_t to)
{
	int64_t shadow = find_locked_byte(fd, from, to);
	int64_t byte = shadow - SHADOW_DISTANCE;

	return shadow != 0 &&
	    (find_locked_byte(fd, byte, byte + 1) == 0 ||
		is_release_due(fd, from, shadow) ||
		is_release_due(fd, shadow + 1, to));
}

void
mark_wait_for_releases(const struct mark *m)
{
	const struct timespec pause = { .tv_nsec = 500000 };
	int64_t first = (MAGIC + 1) * SHADOW_DISTANCE;
	int64_t until = system_now_plus(RELEASE_MAX_MS);

	while (is_release_due(m->fd, first, first + SHADOW_DISTANCE) &&
	    system_now() < until)
		nanosleep(&pause, NULL);
}

/* --- placing it ----------------------------------------------------------- */

/* On these, the server keeps the locks: it may forget the mark, or hang. */
static bool
is_on_network(int fd)
{
	static const uint32_t nfs = 0x6969, cifs = 0xff534d42,
			      smb2 = 0xfe534d42, ceph = 0x00c36400;
	struct statfs fs;
	uint32_t type = fstatfs(fd, &fs) == 0 ? (uint32_t)fs.f_type : 0;

	return type == nfs || type == cifs || type == smb2 || type == ceph;
}

int
mark_check_descriptor(int fd, struct fault *fault)
{
	const char *what;
	struct stat st;

	if (fd <= STDERR_FILENO)
		what = "standard input, output or error";
	else if (fstat(fd, &st) == -1) {
		fault_set(fault, FAULT_USAGE, 0, "descriptor %d is not open",
		    fd);
		return fault_advise(fault,
		    "write 'exec %d>FILE' first; to run a command named %d, write '-- %d'",
		    fd, fd, fd);
	} else if (isatty(fd))
		what = "a terminal";
	else if (S_ISFIFO(st.st_mode))
		what = "a pipe";
	else if (S_ISSOCK(st.st_mode))
		what = "a socket";
	else if (is_on_network(fd))
		what = "on a network file system";
	else if (!process_table_is_available())
		return fault_set_advised(fault, FAULT_USAGE,
		    "a section needs /proc, to find its processes",
		    "mount it, or give rlock a command to run");
	else
		return 0;
	return fault_set_advised(fault, FAULT_USAGE,
	    "descriptor %d is %s, which cannot hold a section",
	    "open a local file, as in 'exec 9>/tmp/NAME.lock'", fd, what);
}

/* Is this a program such as timeout(1), whose last argument is that of rlock? */
static bool
is_wrapper(pid_t pid, int fd)
{
	char path[40], text[4096], number[16];
	size_t len, n = (size_t)snprintf(number, sizeof(number), "%d", fd) + 1;

	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
	len = read_text(AT_FDCWD, path, text, sizeof(text));
	return len > n && text[len - n - 1] == '\0' &&
	    memcmp(text + len - n, number, n) == 0 &&
	    memmem(text, len, "rlock", 5) != NULL;
}

/* Finds the script above subshells and wrappers.  If the leader of a session
 * above it has a copy, the script has only inherited the descriptor: that copy
 * would never be closed, and a loss would kill a login shell or a runner. */
static int
find_script(struct mark *m, int fd, pid_t caller, struct fault *fault)
{
	struct process p = process_read(caller);
	int i;

	m->oldest = process_read(getpid()).started;
	for (i = 0; i < ANCESTORS_MAX && p.state != PROCESS_ENDED; i++) {
		if (mark_is_in_process(m, p.pid)) {
			if (m->script != 0 && p.session == p.pid) {
				fault_set(fault, FAULT_USAGE, 0,
				    "descriptor %d does not belong to this script: process %d, which leads a session, has it open too",
				    fd, (int)p.pid);
				return fault_advise(fault,
				    "write 'exec %d>FILE' in the script", fd);
			}
			m->oldest = p.started;
		}
		if (m->script == 0 && !p.is_fork && !is_wrapper(p.pid, fd))
			m->script = p.pid;
		p = process_read(p.parent);
	}
	return 0;
}

static int
lock_byte(struct mark *m, int fd, struct fault *fault)
{
	bool read_only = (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY;
	struct flock mark = lock_on_byte(m, read_only ? F_RDLCK : F_WRLCK);
	char path[40];

	/* A file that is open only for reading may be the script itself, which
	 * nobody could start any more if rlock opened it for writing. */
	m->can_wait = !read_only;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	m->fd = open(path,
	    (read_only ? O_RDONLY : O_WRONLY | O_APPEND) | O_CLOEXEC);
	if (m->fd == -1)
		return fault_set(fault, FAULT_USAGE, errno,
		    "cannot open the file of descriptor %d a second time", fd);
	if (fcntl(fd, F_OFD_SETLK, &mark) == -1)
		return errno == EAGAIN ?
		    fault_set_advised(fault, FAULT_USAGE,
			"another program has locked the file of descriptor %d with fcntl(2)",
			"use another file", fd) :
		    fault_set(fault, FAULT_USAGE, errno,
			"cannot mark the file of descriptor %d", fd);
	if (!mark_is_open(m) || !mark_is_in_process(m, getpid()))
		return fault_set_advised(fault, FAULT_USAGE,
		    "this system does not show who has descriptor %d open, which a section needs",
		    "give rlock a command to run", fd);
	mark.l_start += SHADOW_DISTANCE;
	(void)fcntl(m->fd, F_OFD_SETLK, &mark);
	return 0;
}

int
mark_place(struct mark *m, int fd, pid_t caller, struct fault *fault)
{
	char name[48];

	*m = (struct mark) { .fd = -1, .tokens_fd = -1 };
	m->byte = (MAGIC << PID_BITS | getpid()) << RANDOM_BITS |
	    system_random_below(1U << RANDOM_BITS);
	if (lock_byte(m, fd, fault) == -1 ||
	    find_script(m, fd, caller, fault) == -1)
		return -1;
	snprintf(name, sizeof(name), TOKENS_NAME, m->byte);
	if ((m->tokens_fd = memfd_create(name, MFD_CLOEXEC)) == -1)
		return fault_set(fault, FAULT_SYSTEM, errno,
		    "cannot make a file in memory");
	/* The first line is the script's process ID. */
	(void)dprintf(m->tokens_fd, "%d\n", (int)m->script);
	return 0;
}

/* --- tokens for nested runs ----------------------------------------------- */

void
mark_publish_token(const struct mark *m, const char *token)
{
	(void)dprintf(m->tokens_fd, " %s", token);
}

/* Reads the file of tokens that belongs to this byte. */
static void
read_tokens_file(int64_t byte, char *text, size_t cap)
{
	DIR *dir = open_proc_directory(front_of(byte), "fd");
	const struct dirent *entry;
	char name[48], target[100];
	ssize_t n;

	text[0] = '\0';
	snprintf(name, sizeof(name), TOKENS_NAME, byte);
	while (dir != NULL && (entry = readdir(dir)) != NULL) {
		n = readlinkat(dirfd(dir), entry->d_name, target,
		    sizeof(target));
		if (n > 0 &&
		    memmem(target, (size_t)n, name, strlen(name)) != NULL)
			read_text(dirfd(dir), entry->d_name, text, cap);
	}
	if (dir != NULL)
		closedir(dir);
}

static bool
is_script_or_subshell(struct process p, pid_t script)
{
	while (p.pid != script && p.is_fork)
		p = process_read(p.parent);
	return p.pid == script;
}

void
mark_find_outer_tokens(struct buf *out)
{
	struct marks seen = { .count = 0 }, here;
	struct process p = { .state = PROCESS_ENDED };
	char text[16384], *tokens;
	pid_t script;
	int depth, i;

	if (process_table_is_available())
		p = process_read(getpid());
	for (depth = 0; depth < ANCESTORS_MAX && p.state != PROCESS_ENDED;
	     depth++, p = process_read(p.parent)) {
		read_marks(p.pid, &here);
		for (i = 0; i < here.count && seen.count < MARKS_MAX; i++) {
			if (has_byte(&seen, here.bytes[i]))
				continue;
			seen.bytes[seen.count++] = here.bytes[i];
			read_tokens_file(here.bytes[i], text, sizeof(text));
			script = (pid_t)strtol(text, &tokens, 10);
			/* The script itself has closed the descriptor for this
			 * run, as in "rlock ... 9>&-", to keep it out. */
			if (*tokens == '\n' &&
			    (depth == 0 || !is_script_or_subshell(p, script)))
				buf_puts(out, tokens + 1);
		}
	}
}
