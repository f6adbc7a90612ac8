/* SPDX-License-Identifier: MIT */
/*
 * commands: the actions, such as --status, that rlock performs instead of running a command under a
 * lock.  Each sets *o, which exit_status_init_outcome has prepared, to how it has ended.
 */
#ifndef RLOCK_COMMANDS_H
#define RLOCK_COMMANDS_H

#include "options/config.h"
#include "output/exit_status.h"

/* Carries out --acquire.  If it does not get the lock, this function prints the reason itself. */
void cmd_acquire(const struct config *cfg, struct outcome *o);

/* The functions below return 0, or -1 if they were interrupted or have failed.  After a failure,
 * the caller has to print o->fault.  A function that is named after two actions carries out the one
 * in cfg->verb. */
int cmd_renew_release(const struct config *cfg, struct outcome *o);
int cmd_status_and_runs(const struct config *cfg, struct outcome *o);
int cmd_list_and_overdue(const struct config *cfg, struct outcome *o);
int cmd_forget(const struct config *cfg, struct outcome *o);
int cmd_pause(const struct config *cfg, struct outcome *o);
int cmd_resume(const struct config *cfg, struct outcome *o);
int cmd_register(const struct config *cfg, struct outcome *o);
int cmd_break(const struct config *cfg, struct outcome *o);
int cmd_stop(const struct config *cfg, struct outcome *o);

#endif
