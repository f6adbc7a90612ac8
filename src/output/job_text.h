/* SPDX-License-Identifier: MIT */
/*
 * job_text: describe the runs of a job and its last success, as --runs and --overdue print
 * them, for people and as JSON.
 */
#ifndef RLOCK_JOB_TEXT_H
#define RLOCK_JOB_TEXT_H

#include "util/buf.h"
#include "protocol/lock_status.h"

/* Lines are cut to `columns`, the width of the terminal, unless it is 0. */

/* These functions append the output of --runs: the header of the table, the line of one run, or one
 * run as JSON. */
void job_text_put_history_header(struct buf *out);
void job_text_put_history_line(struct buf *out, size_t columns,
    const struct job_run *run);
void job_text_put_run_json(struct buf *out, const char *key,
    const struct job_run *run);

/* These functions append the output of --overdue: the header of the table, the line of one job, or
 * one job as JSON.  `width` is the number of columns that the longest key takes. */
void job_text_put_overdue_header(struct buf *out, size_t width);
void job_text_put_overdue_line(struct buf *out, const char *key, size_t width,
    size_t columns, const struct lock_status *s);
void job_text_put_overdue_json(struct buf *out, const char *key,
    const struct lock_status *s);

/* Writes a summary of a run to `out`: when it got the lock, how it ended, and who ran it, as in
 * "2026-12-17 02:00:13, exit 0, root@web1". */
void job_text_summarize_run(const struct job_run *run, char *out, size_t cap);

/* The first function appends the members "every_ms", "overdue_after_ms", "no_success_ms" and
 * "success" to a JSON object, for --status, --list and --overdue.  The second one appends
 * "last_run", for --status and --list. */
void job_text_put_schedule_and_success_json(struct buf *out,
    const struct lock_status *s);
void job_text_put_last_run_json(struct buf *out, const struct lock_status *s);

#endif
