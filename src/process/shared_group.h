/* SPDX-License-Identifier: MIT */
/*
 * shared_group: signals a command that is in the process group of rlock's caller.
 *
 * kill(2) to that group would also hit the caller and its other jobs, so this module signals the
 * command's processes one by one.  A child that one of them starts in the meantime would miss the
 * signal, so before a signal such as SIGTERM, it pauses them all.
 */
#ifndef RLOCK_SHARED_GROUP_H
#define RLOCK_SHARED_GROUP_H

#include <stdint.h>
#include <sys/types.h>

/* Signal the members of `group` that descend from this process.  The pause can block, but not
 * beyond `until`. */
void shared_group_signal(pid_t group, int signal, int64_t until);

#endif
