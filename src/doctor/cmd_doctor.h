/* SPDX-License-Identifier: MIT */
/*
 * cmd_doctor: --doctor, which finds out whether locks are safe on the servers
 * that the user has given.
 */
#ifndef RLOCK_CMD_DOCTOR_H
#define RLOCK_CMD_DOCTOR_H

#include "options/config.h"
#include "output/exit_status.h"

/* Prints the findings, and sets *o to how --doctor has ended.  Returns 0, or -1 if it was
 * interrupted, or could not print them.  After a failure, the caller has to print o->fault. */
int cmd_doctor(const struct config *cfg, struct outcome *o);

#endif
