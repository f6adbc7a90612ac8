/* SPDX-License-Identifier: MIT */
/*
 * status_text: what --status, --list, --runs and --overdue print, for people and as JSON.
 * The lines of a table are cut to `columns`, the width of the terminal, unless that is 0.
 */
#ifndef RLOCK_STATUS_TEXT_H
#define RLOCK_STATUS_TEXT_H

#include <stdbool.h>

#include "util/buf.h"
#include "protocol/lock_status.h"

/* Appends the lines that --status prints for the lock `key` to out. */
void status_text_put_lock(struct buf *out, const char *key,
    const struct lock_status *s);

/* Appends the status of the lock `key` to out, as a JSON object on one line. */
void status_text_put_json(struct buf *out, const char *key,
    const struct lock_status *s);

/* Append the header of the table of --list, or the line of one lock.  `width` is the number of
 * columns that the longest key takes.  If shows_last_runs is set, the last heading is
 * "HOLDER OR LAST RUN", not "HOLDER".  shows_jobs adds the columns for --every. */
void status_text_put_list_header(struct buf *out, size_t width, bool shows_jobs,
    bool shows_last_runs);
void status_text_put_list_line(struct buf *out, const char *key, size_t width,
    size_t columns, bool shows_jobs, const struct lock_status *s);

/* These functions append the output of --runs: the header of the table, the line of one run, or one
 * run as JSON. */
void status_text_put_history_header(struct buf *out);
void status_text_put_history_line(struct buf *out, size_t columns,
    const struct job_run *run);
void status_text_put_run_json(struct buf *out, const char *key,
    const struct job_run *run);

/* These functions append the output of --overdue: the header of the table, the line of one job, or
 * one job as JSON.  `width` is the number of columns that the longest key takes. */
void status_text_put_overdue_header(struct buf *out, size_t width);
void status_text_put_overdue_line(struct buf *out, const char *key, size_t width,
    size_t columns, const struct lock_status *s);
void status_text_put_overdue_json(struct buf *out, const char *key,
    const struct lock_status *s);

#endif
