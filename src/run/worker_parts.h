/* SPDX-License-Identifier: MIT */
/*
 * worker_parts: functions that stop, pause and resume the running command.  Only the files
 * supervise*.c may include this header.
 */
#ifndef RLOCK_WORKER_PARTS_H
#define RLOCK_WORKER_PARTS_H

#include "run/worker.h"

/* Returns the current time plus --kill-after.  A command that is asked to end now gets SIGKILL at
 * that time. */
int64_t supervise_grace_ends_at(const struct supervise *s);

/* Tell the front (the parent process) when to kill the command if this process hangs.  Call this
 * whenever the end of the lease changes.  It does nothing with --on-lost warn. */
void supervise_set_front_kill_time(struct supervise *s);

/* Send the command the signal chosen with --signal, and kill it at kill_at if it has not ended by
 * then.  `why` is the reason that the log gives. */
void supervise_stop_command(struct supervise *s, const struct log *log,
    const char *why, int64_t kill_at);
void supervise_kill_command(struct supervise *s);

/* Report that the lock is lost or in doubt, and stop the command, except with --on-lost warn.
 * `certain` is true if the server has said that the lock is lost, and false if no renewal has
 * succeeded in time. */
void supervise_handle_loss(struct supervise *s, bool certain);

/* A signal has suspended the command.  If the command needs the terminal, try to resume it in the
 * foreground.  If that fails, or after Ctrl-Z, suspend rlock's shell job, too.  SIGSTOP alone does
 * not suspend the job. */
void supervise_handle_command_suspended(struct supervise *s);

/* For Ctrl-Z and the like: pause the command, stop renewing, and suspend the shell job that
 * contains rlock with `signal`.  If had_terminal is set, the command was in the foreground of the
 * terminal, and gets the terminal back when it is resumed. */
void supervise_suspend_job(struct supervise *s, int signal, bool had_terminal);

/* Resume the paused command: the lock was renewed, or --on-lost warn lets the command run
 * without it. */
void supervise_resume_command(struct supervise *s);

#endif
