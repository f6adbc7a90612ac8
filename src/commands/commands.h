/* SPDX-License-Identifier: MIT */
/*
 * commands: the actions, such as --status, that rlock performs instead of running a command under a
 * lock.  Each returns the exit status, or the signal by which rlock has to kill itself.
 */
#ifndef RLOCK_COMMANDS_H
#define RLOCK_COMMANDS_H

#include "options/config.h"
#include "output/exit_status.h"

struct ending cmd_acquire(const struct config *cfg);
struct ending cmd_renew_release(const struct config *cfg);
/* --status, --runs, --list, --overdue, --forget */
struct ending cmd_status(const struct config *cfg);
struct ending cmd_break(const struct config *cfg);

#endif
