/* SPDX-License-Identifier: MIT */
/*
 * late_vfork: a library for LD_PRELOAD.  As in qemu-user, vfork(2) is a plain fork, and the parent
 * runs first.
 */
#include <poll.h>
#include <unistd.h>

pid_t
vfork(void)
{
	pid_t pid = fork();

	if (pid == 0)
		(void)poll(NULL, 0, 100);
	return pid;
}
