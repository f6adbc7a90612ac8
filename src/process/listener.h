/* SPDX-License-Identifier: MIT */
/*
 * listener: a process in the command's group that tells the worker which signals the group gets.
 *
 * A terminal signals a whole process group: the foreground group after Ctrl-C, and a background
 * group when one of its members tries to read.  If the command handles such a signal, its parent
 * sees nothing.  The worker cannot stay in the group itself, because it must survive "kill -9 0".
 *
 * Only a run that has a terminal and a command has a listener.  It is a child of the front, so it
 * has none of the lock's descriptors, and the worker does not count it as a part of the command.
 * It exits when the worker closes the socket between them.
 */
#ifndef RLOCK_LISTENER_H
#define RLOCK_LISTENER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* The signals that the group has received, each as its SIGNAL_BIT. */
struct listener_report {
	uint64_t from_terminal;
	uint64_t from_processes;
};

/* --- for the front --- */

/* Fork a listener that talks on the socket `fd`, and closes its copy of `unused_fd`.  Returns its
 * process ID, or 0 on failure. */
pid_t listener_fork(int fd, int unused_fd);

/* Send a signal to the group of this process.  If the listener of an outer run is in that group, it
 * reports the signal as coming from the terminal.  After a signal such as SIGINT, this sleeps briefly. */
void listener_signal_own_group(int signal);

/* --- for the worker --- */

/* Both functions add to *report, and return false if the listener is dead or does not answer. */

/* Read one report, if there is any. */
bool listener_read(int fd, struct listener_report *report);

/* Wait until the listener is in `group`, and has reported all signals so far. */
bool listener_sync(int fd, pid_t group, struct listener_report *report);

#endif
