/* SPDX-License-Identifier: MIT */
/*
 * cron_file: turns a crontab whose jobs have marks into an ordinary crontab, line by line.  The
 * result depends only on the text.  Only a warning may depend on this host.
 */
#ifndef RLOCK_CRON_FILE_H
#define RLOCK_CRON_FILE_H

#include <stdbool.h>

#include "util/buf.h"
#include "util/log.h"

/* Appends the crontab to *out, and overwrites `text` in the process.  Logs each line that it refuses
 * or warns about, as "NAME:NUMBER: ...".  Returns false if *out must not be used. */
bool cron_file_convert(char *text, const char *name, const struct log *log, struct buf *out);

#endif
