/* SPDX-License-Identifier: MIT */
/*
 * metrics_text: parse a file in the text format of Prometheus, change its
 * values and write it again.  A value is an integer number of thousandths, so
 * that sums stay exact.
 */
#ifndef RLOCK_METRICS_TEXT_H
#define RLOCK_METRICS_TEXT_H

#include <stddef.h>
#include <stdint.h>

#include "util/buf.h"

/* A metric.  A histogram is defined as three metrics (_bucket, _sum, _count), and only the first
 * of them has HELP and TYPE lines. */
struct metric_def {
	const char	*name;		/* the name at the beginning of a
					 * line */
	const char	*head;		/* HELP and TYPE lines, or NULL */
};

/* One line of the file: a metric, its labels and its value. */
struct sample {
	size_t	 def;		/* the index of the metric in metrics_text.defs */
	char	*labels;	/* the text between the braces */
	int64_t	 value;		/* in thousandths */
};

struct metrics_text {
	const struct metric_def	*defs;
	size_t			 def_count;
	struct sample		*samples;
	size_t			 count;
	bool			 failed;	/* memory ran out, so a value is missing */
	int64_t			 unused_value;	/* stands in for a value that is missing */
};

/* defs lists the metrics that the file may contain. */
void metrics_text_init(struct metrics_text *s,
    const struct metric_def *defs, size_t count);
void metrics_text_free(struct metrics_text *s);

/*
 * Parses the text of a file that metrics_text_format has made, or an empty text.
 * For any other text, or if there is no memory, returns -1 and sets *why.  The caller
 * must then not overwrite the file.
 */
int metrics_text_parse(struct metrics_text *s, const char *text, size_t len,
    const char **why);

/* Returns the address of the value of s->defs[def] with these labels, valid until the next call.
 * If there is no such line yet, adds one with the value 0.  If memory runs out, or labels is NULL,
 * s is marked as failed, but the caller can still write to the address. */
int64_t *metrics_text_find_or_add(struct metrics_text *s, size_t def,
    const char *labels);

/* Removes the sample of s->defs[def] with these labels, if it exists. */
void metrics_text_remove(struct metrics_text *s, size_t def, const char *labels);

/* Appends the text of the file, with all values in s, to *out.  If s has failed, *out is marked
 * as failed, too. */
void metrics_text_format(const struct metrics_text *s, struct buf *out);

#endif
