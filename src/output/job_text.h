/* SPDX-License-Identifier: MIT */
/*
 * job_text: describe the runs of a job and its last success, as --runs and --overdue print
 * them, for people and as JSON.
 */
#ifndef RLOCK_JOB_TEXT_H
#define RLOCK_JOB_TEXT_H

#include "util/buf.h"
#include "protocol/lock_status.h"

/* All functions return 0, or -1 if there is no memory.  `columns` is the width of the
 * terminal, to which lines are cut, or 0. */

/* For --runs: the first line of the table, the line of one run, and one run as JSON. */
int job_text_run_head(struct buf *out);
int job_text_run_line(struct buf *out, size_t columns, const struct job_run *run);
int job_text_run_json(struct buf *out, const char *key,
    const struct job_run *run);

/* For --overdue: the first line of the table, the line of one job, and one job as JSON.  `width`
 * is the length of the longest key, in bytes. */
int job_text_overdue_head(struct buf *out, size_t width);
int job_text_overdue_line(struct buf *out, const char *key, size_t width,
    size_t columns, const struct lock_status *s);
int job_text_overdue_json(struct buf *out, const char *key,
    const struct lock_status *s);

/* Writes a few words about a run to out: "2026-12-17 02:00:13, exit 0, root@web1". */
void job_text_run_short(const struct job_run *run, char *out, size_t cap);

/* For --status --json.  The first function appends the members "every_ms", "overdue_after_ms",
 * "no_success_ms" and "success" to a JSON object, the second one "last_run". */
int job_text_json_schedule_and_success(struct buf *out, const struct lock_status *s);
int job_text_json_last_run(struct buf *out, const struct lock_status *s);

#endif
