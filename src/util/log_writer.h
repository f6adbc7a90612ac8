/* SPDX-License-Identifier: MIT */
/*
 * log_writer: writes the lines of util/log to stderr.
 *
 * rlock must never stall because nobody reads its output.  So a line that stderr does not take at
 * once waits in the backlog, until the next line, log_writer_flush or log_writer_finish.
 * Only a file on a hung file system can block the log, because no signal interrupts that write.
 */
#ifndef RLOCK_LOG_WRITER_H
#define RLOCK_LOG_WRITER_H

#include <stddef.h>
#include <sys/types.h>

/* The lines that stderr has not taken yet.  If there are too many, those of -v are dropped first,
 * and then the oldest. */
struct log_writer_backlog {
	size_t	 len;
	size_t	 dropped;	/* how many lines were dropped */
	char	 text[32768];
};

/* While the log is buffered, lines only go to the backlog, and the caller has to call
 * log_writer_flush. */
void log_writer_set_buffered(bool buffered);

/* Writes as much of the backlog as stderr takes, and sends the copies for the system log. */
void log_writer_flush(void);

/* Moves the backlog to *to, which has to exist until the process ends.  If that memory is shared,
 * a parent can print the lines of its child when the child has ended. */
void log_writer_move_backlog(struct log_writer_backlog *to);

/* Undoes log_writer_move_backlog: leaves the lines in the shared backlog to the parent, and begins
 * an empty backlog of this process's own. */
void log_writer_leave_backlog(void);

/* For a process that goes on in the background.  If stderr is a pipe, its reader would have to wait
 * for the end of this process.  So this function closes the pipe, and the log reopens it for each
 * line.  If the pipe has no reader any more, the line goes to the stderr of the process `other`. */
void log_writer_let_go_of_pipe(pid_t other);

/* --- for util/log --- */

/* Adds a line with its line feed to the backlog, and flushes that unless the log is buffered.
 * needs_v says that the line is printed only with -v. */
void log_writer_add_line(const char *line, size_t len, bool needs_v);

bool log_writer_has_backlog(void);
size_t log_writer_dropped_lines(void);

/* Writes a progress line at once, or not at all.  It is erased before the next line is written. */
void log_writer_draw_progress(const char *text, size_t len);
void log_writer_erase_progress(void);

/* Writes the rest of the backlog.  If stderr is still full after a moment, forks a process that
 * waits and writes it, so that rlock can exit. */
void log_writer_finish(void);

#endif
