/* SPDX-License-Identifier: MIT */
/*
 * status_tables: the tables of --list, --runs and --overdue.  For a terminal, the note and the time
 * have columns of their own, so that a narrow window can show the note without the time.
 *
 * For each table, one function defines the columns, and another adds a row, as table_add does.
 * `width` is the number of columns that the longest key takes.
 */
#ifndef RLOCK_STATUS_TABLES_H
#define RLOCK_STATUS_TABLES_H

#include <stdbool.h>

#include "util/buf.h"
#include "protocol/lock_status.h"
#include "output/table.h"

/* shows_jobs adds the columns for --every.  shows_last_runs says that the holder's column may show
 * the last run of a free lock.  Without has_leases, HELD FOR replaces the column LEASE. */
struct table status_tables_list(struct screen screen, size_t width, bool shows_jobs,
    bool shows_last_runs, bool has_leases);
void status_tables_add_lock(struct table *t, struct buf *out, const char *key,
    const struct lock_status *s);

struct table status_tables_runs(struct screen screen);
void status_tables_add_run(struct table *t, struct buf *out, const struct job_run *run);

struct table status_tables_overdue(struct screen screen, size_t width);
void status_tables_add_overdue(struct table *t, struct buf *out, const char *key,
    const struct lock_status *s);

#endif
