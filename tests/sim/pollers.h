/* SPDX-License-Identifier: MIT */
/*
 * pollers: with -P, some or all processes may not subscribe, so they poll while they wait.  This goes
 * with any mode.
 */
#ifndef SIM_POLLERS_H
#define SIM_POLLERS_H

#include <stdbool.h>
#include <stdint.h>

struct process;

/* Choose who polls in this round.  Call it before servers_reset.  Without it, nobody does. */
void pollers_begin(uint64_t seed);

bool pollers_include(const struct process *p);

/* Do the servers refuse PUBLISH and PUBSUB, too?  A script then cannot tell whether a waiter listens. */
bool pollers_are_unseen(void);

/* Does this rule not apply to the round, because it relies on waiters that can be notified? */
bool pollers_suspend_rule(const char *rule);

#endif
