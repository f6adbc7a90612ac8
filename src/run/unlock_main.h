/* SPDX-License-Identifier: MIT */
/*
 * unlock_main: what "rlock --unlock 9" does.  It removes the marks from the descriptor, which ends
 * their sections as closing the last copy would, and waits for the background processes to exit.
 * The background processes release the locks, so --unlock needs no server.
 */
#ifndef RLOCK_UNLOCK_MAIN_H
#define RLOCK_UNLOCK_MAIN_H

#include "options/config.h"
#include "output/exit_status.h"

/* Sets *o.  Returns 0, or -1 if the caller has to print o->fault. */
int unlock_main(const struct config *cfg, struct outcome *o);

#endif
