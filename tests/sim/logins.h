/* SPDX-License-Identifier: MIT */
/*
 * logins: in two of five rounds, the processes have a password, so they have to ask whether they may
 * use digests.  In one of these two, they may not.
 */
#ifndef SIM_LOGINS_H
#define SIM_LOGINS_H

#include <stdint.h>

struct redis;

/* Call this before the servers and the command lines of a round are set up. */
void logins_begin(uint64_t seed);

void logins_set_up_server(struct redis *r);

/* The value of REDISCLI_AUTH, or NULL. */
char *logins_password(void);

#endif
