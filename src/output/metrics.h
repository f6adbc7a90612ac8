/* SPDX-License-Identifier: MIT */
/*
 * metrics: updates the file of --metrics, which has statistics for each lock about the runs that
 * use this option.  The file is in the text format of Prometheus, for node_exporter to read.
 */
#ifndef RLOCK_METRICS_H
#define RLOCK_METRICS_H

#include "options/config.h"
#include "output/exit_status.h"

/*
 * Adds this run to the file cfg->metrics.  Several runs may do that at the same
 * time, so each of them first locks the file with flock(2).  A run that can't lock it
 * within two seconds is not counted.  Readers never see half a file, since it is
 * replaced by rename(2).  A file that rlock has not written, that is damaged, or that would
 * have more than 16 MiB, is not changed.  If writing fails, rlock only prints a message, and the
 * exit status stays the same.
 * `status` is from exit_status_to_record, and now_ms is the wall clock, in ms since 1970.
 */
void metrics_add_run(const struct config *cfg, const struct outcome *o,
    int status, int64_t now_ms);

/* Appends the label key="KEY".  A byte that is not UTF-8 is written as U+FFFD and two hex
 * digits. */
void metrics_put_key_label(struct buf *out, const char *key);

#endif
