/* SPDX-License-Identifier: MIT */
/*
 * system_log: sends lines to /dev/log, as cron.warning.  syslog(3) would block while the daemon
 * hangs, and a lease could expire in that time.  So a line is dropped if the log is missing or
 * full.
 */
#ifndef RLOCK_SYSTEM_LOG_H
#define RLOCK_SYSTEM_LOG_H

#include <stddef.h>

/* Keeps a line until system_log_flush, or until there are too many.  The line begins with its tag,
 * "rlock: ", and has no control characters. */
void system_log_add(const char *line, size_t len);

/* Without a line to send, this makes no system call. */
void system_log_flush(void);

#endif
