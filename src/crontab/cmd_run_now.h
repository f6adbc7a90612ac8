/* SPDX-License-Identifier: MIT */
/*
 * cmd_run_now: --run-now replaces this process by the shell of an installed job.  The rlock in the
 * job's line then decides, under the lock, whether the job may run.
 */
#ifndef RLOCK_CMD_RUN_NOW_H
#define RLOCK_CMD_RUN_NOW_H

#include "options/config.h"
#include "output/exit_status.h"

/* Returns only after a failure, with -1.  The caller then has to print o->fault. */
int cmd_run_now(const struct config *cfg, struct outcome *o);

#endif
