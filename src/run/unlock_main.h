/* SPDX-License-Identifier: MIT */
/*
 * unlock_main: what "rlock --unlock 9" does.  It removes the marks from the descriptor, which for
 * their sections is like the last close, and waits until the background processes have ended.  These
 * release the locks, so this process needs no server.
 */
#ifndef RLOCK_UNLOCK_MAIN_H
#define RLOCK_UNLOCK_MAIN_H

#include "options/config.h"
#include "output/exit_status.h"

/* Sets *o.  Returns 0, or -1 if the caller has to print o->fault. */
int unlock_main(const struct config *cfg, struct outcome *o);

#endif
