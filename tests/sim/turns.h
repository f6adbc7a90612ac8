/* SPDX-License-Identifier: MIT */
/*
 * turns: the rules for runs that wait for their turn, in the rounds of steps.c.  A run's parent is the
 * nearest holder that it names.  Its turn is free if every other holder is its ancestor, or is
 * shared like itself.
 *
 *   canceled  A run that is waiting for its turn never starts if its parent gets a --stop, loses the
 *             lock, or releases it after a signal while there are other holders.  Nor does a step
 *             start after a --stop for its token.  If several servers fail, a run counts as waiting
 *             only once a majority has named its parent in one vote.  If the links are lost, the rule holds
 *             only for a parent whose token the run was given.
 *
 * These hold in a round without faults:
 *
 *   turn      No server keeps a run waiting whose turn is free, and the run starts within some round
 *             trips, or at its next poll.  After an expiry, it may need its next look.
 *             A run that waits for its turn says so.
 *   orphan    If its outer runs end by themselves, a nested run goes on waiting, and does not exit with
 *             76.  On one server, it comes before all runs that have not joined the lock, unless
 *             the server could not notify it.
 *   status    A canceled run exits with 76, and so does a step whose token has gone.  A run exits with
 *             75 only because of -n or -w, or as a step under a stopped token, and with 64 only if it
 *             could never get the lock.  A command is stopped only by --stop, --break or a signal.
 */
#ifndef SIM_TURNS_H
#define SIM_TURNS_H

#include "holders.h"
#include "options/config.h"

/* Call this when a run starts, after the holders were read.  cfg must last as long as the run. */
void turns_add_run(struct run *r, const struct config *cfg);

/* Call this after each change on a server. */
void turns_note_change(const struct change *c);

/* A fault may have removed the requests to stop. */
void turns_note_fault(void);

/* The command of the run begins, or it has got the lock with --acquire. */
void turns_check_start(struct run *r);

/* A run that has asked for the lock exits. */
void turns_check_exit(const struct run *r, int status);

void turns_print(void);

#endif
