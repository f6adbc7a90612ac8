/* SPDX-License-Identifier: MIT */
/*
 * supervise_parts: what the three files supervise*.c share.  No other file may include this.
 */
#ifndef RLOCK_SUPERVISE_PARTS_H
#define RLOCK_SUPERVISE_PARTS_H

#include "run/supervise.h"

/* The time at which to kill the command if it is asked to end now: --kill-after from now. */
int64_t supervise_grace_ends_at(const struct supervise *s);

/* The lease has changed: tell the front when it has to kill the command. */
void supervise_set_front_kill_time(struct supervise *s);

/* Send the command the signal of --signal, and kill it at kill_at if it has not ended by then.
 * `why` is for a message. */
void supervise_stop_command(struct supervise *s, const char *why,
    int64_t kill_at);
void supervise_kill_command(struct supervise *s);

/* Suspend the shell job that contains rlock by this signal, and pause the command.
 * had_terminal says whether the terminal was lent to the command. */
void supervise_suspend_job(struct supervise *s, int signal, bool had_terminal);

/* Resume the paused command: the lock was renewed, or --on-lost warn lets the command run
 * without it. */
void supervise_resume_command(struct supervise *s);

#endif
