/* SPDX-License-Identifier: MIT */
#include "util/boot_id.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

const char *
boot_id(void)
{
	static char id[40];
	ssize_t n = -1;

	if (id[0] != '\0')
		return id;

	int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
	if (fd != -1) {
		n = read(fd, id, sizeof(id) - 1);
		close(fd);
	}

	id[n > 0 ? n : 0] = '\0';
	id[strspn(id, "0123456789abcdef-")] = '\0';
	if (id[0] == '\0')
		strcpy(id, BOOT_ID_UNKNOWN);
	return id;
}
