/* SPDX-License-Identifier: MIT */
/*
 * status_tables: the tables of --list, --runs and --overdue.  On a terminal, the note and the time
 * have separate columns, so that a narrow terminal can show the note without the time.
 *
 * For each table, one function defines the columns, and another adds a row with table_add.  `width`
 * is the display width of the longest key.
 */
#ifndef RLOCK_STATUS_TABLES_H
#define RLOCK_STATUS_TABLES_H

#include "util/buf.h"
#include "protocol/lock_status.h"
#include "output/table.h"

/* shows_jobs adds the columns for --every.  With shows_last_runs, the title of the holder's column
 * also mentions last runs.  Without has_leases, the column HELD FOR replaces LEASE. */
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
