/* SPDX-License-Identifier: MIT */
#include "util/descriptors.h"

#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Without /proc, rlock tries the descriptors below this number. */
constexpr int DESCRIPTORS_MAX = 65536;

/* One call of descriptors_drop. */
struct dropping {
	int replacement;
	bool (*keeps)(const void *arg, int fd);
	const void *arg;
};

/* What getdents64(2) returns for each name.  glibc and musl do not agree on a declaration. */
struct [[gnu::may_alias]] entry {
	uint64_t inode;
	int64_t offset;
	unsigned short size;
	unsigned char type;
	char name[];
};

static void
drop_unless_kept(const struct dropping *d, int fd)
{
	if (d->keeps(d->arg, fd) || fd == d->replacement)
		return;
	if (d->replacement == -1 || dup2(d->replacement, fd) == -1)
		close(fd);
}

/* Returns false if /proc cannot list the descriptors.  opendir(3) would allocate memory. */
static bool
drop_listed(const struct dropping *d)
{
	int dir = open("/proc/self/fd", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir == -1)
		return false;

	alignas(uint64_t) char entries[4096];
	long len;

	while ((len = syscall(SYS_getdents64, dir, entries, sizeof(entries))) > 0) {
		for (long at = 0; at < len;) {
			const struct entry *entry = (const void *)(entries + at);
			int fd = atoi(entry->name);

			if (entry->name[0] != '.' && fd != dir)
				drop_unless_kept(d, fd);
			at += entry->size;
		}
	}

	close(dir);
	return len == 0;
}

void
descriptors_drop(int replacement, bool (*keeps)(const void *arg, int fd), const void *arg)
{
	const struct dropping d = { replacement, keeps, arg };

	if (drop_listed(&d))
		return;

	for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
		if (fcntl(fd, F_GETFD) != -1)
			drop_unless_kept(&d, fd);
}
