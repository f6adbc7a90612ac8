/* SPDX-License-Identifier: MIT */
/*
 * container: recognizes a container around rlock, and a Docker client under it.  Both go by the
 * names of processes, so use them only where a wrong answer is harmless.
 */
#ifndef RLOCK_CONTAINER_H
#define RLOCK_CONTAINER_H

#include <sys/types.h>

/* Is this process PID 1, or the child of an init such as the one that "docker run --init" adds?  If
 * so, the kernel kills all other processes of the container when this process exits. */
bool container_ends_with_this_process(void);

/* Is `root` or one of its nearest descendants a Docker client, or the zombie of one?  The container
 * that such a client starts runs under the Docker daemon, so rlock can neither signal it nor wait
 * for it. */
bool container_has_client_under(pid_t root);

#endif
