/* SPDX-License-Identifier: MIT */
/*
 * cmd_crontab: --crontab reads a crontab whose jobs have marks, and prints an ordinary one.
 */
#ifndef RLOCK_CMD_CRONTAB_H
#define RLOCK_CMD_CRONTAB_H

#include "options/config.h"
#include "output/exit_status.h"

/* Sets *o to how it has ended.  Returns 0, or -1 if the caller has to print o->fault. */
int cmd_crontab(const struct config *cfg, struct outcome *o);

/* Prints a line that crontab(1) rejects.  If the output of a failed --crontab were empty,
 * crontab(1) would accept it from a pipe, and erase the user's jobs. */
void cmd_crontab_print_failure(void);

#endif
