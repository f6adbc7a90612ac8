/* SPDX-License-Identifier: MIT */
#include "util/descriptors.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

/* Without /proc, rlock tries the descriptors below this number. */
constexpr int DESCRIPTORS_MAX = 65536;

static void
drop(int fd, int replacement)
{
	if (fd != replacement && (replacement == -1 || dup2(replacement, fd) == -1))
		close(fd);
}

void
descriptors_drop(int replacement, bool (*keeps)(const void *arg, int fd), const void *arg)
{
	DIR *dir = opendir("/proc/self/fd");

	if (dir == NULL) {
		for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
			if (fcntl(fd, F_GETFD) != -1 && !keeps(arg, fd))
				drop(fd, replacement);
		return;
	}

	for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
		int fd = atoi(entry->d_name);
		if (entry->d_name[0] != '.' && fd != dirfd(dir) && !keeps(arg, fd))
			drop(fd, replacement);
	}
	closedir(dir);
}
