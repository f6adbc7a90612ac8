/* SPDX-License-Identifier: MIT */
/*
 * metrics: adds a run to the file of --metrics, which is in the text format of Prometheus.  Each
 * run locks the file with flock(2), and then replaces it by a new one.  So after locking the
 * file, a run checks that no other run has replaced it since it was opened.
 */
#include "output/metrics.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "util/file.h"
#include "util/log.h"
#include "util/text.h"
#include "output/metrics_text.h"

#define FILE_MAX_BYTES (16 * 1024 * 1024)
#define LOCK_TRIES 200
#define LOCK_PAUSE_NS 10000000

enum metric {
	RUNS,
	FAILURES,
	CONFLICTS,
	LOST,
	RENEWALS,
	WAIT_BUCKET,
	WAIT_SUM,
	WAIT_COUNT,
	HOLD_BUCKET,
	HOLD_SUM,
	HOLD_COUNT,
	MARGIN,
	LAST_RUN,
	LAST_SUCCESS,
	LAST_STATUS,
	METRICS
};

/* Each macro expands to two strings: the name of the metric, and the "# HELP" and "# TYPE" lines
 * that come before its values in the file. */
#define COUNTER(name, help) \
	"rlock_" name, \
	    "# HELP rlock_" name " " help "\n# TYPE rlock_" name " counter\n"
#define GAUGE(name, help) \
	"rlock_" name, \
	    "# HELP rlock_" name " " help "\n# TYPE rlock_" name " gauge\n"
#define HISTOGRAM(name, help) \
	"rlock_" name "_bucket", \
	    "# HELP rlock_" name " " help "\n# TYPE rlock_" name \
	    " histogram\n"

static const struct metric_def defs[METRICS] = {
	[RUNS] = { COUNTER("runs_total", "Runs, by how they ended.") },
	[FAILURES] = { COUNTER("command_failures_total",
	    "Runs whose command exited with a status other than 0.") },
	[CONFLICTS] = { COUNTER("conflicts_total",
	    "Runs that gave up because the lock was busy.") },
	[LOST] = { COUNTER("lost_total",
	    "Runs that lost the lock while the command was running.") },
	[RENEWALS] = { COUNTER("renewals_total", "Leases renewed.") },
	[WAIT_BUCKET] = { HISTOGRAM("wait_seconds",
	    "Time until a run got the lock, or gave up.") },
	[WAIT_SUM] = { "rlock_wait_seconds_sum", NULL },
	[WAIT_COUNT] = { "rlock_wait_seconds_count", NULL },
	[HOLD_BUCKET] = { HISTOGRAM("hold_seconds",
	    "How long the lock was held.") },
	[HOLD_SUM] = { "rlock_hold_seconds_sum", NULL },
	[HOLD_COUNT] = { "rlock_hold_seconds_count", NULL },
	[MARGIN] = { GAUGE("lease_margin_seconds",
	    "Least time that was left on the lease during the last run.") },
	[LAST_RUN] = { GAUGE("last_run_timestamp_seconds",
	    "When the last run ended.") },
	[LAST_SUCCESS] = { GAUGE("last_success_timestamp_seconds",
	    "When the last successful run ended.") },
	[LAST_STATUS] = { GAUGE("last_exit_status",
	    "Exit status of the last run.") },
};

/* Upper bounds of the histogram buckets, in ms.  add_to_histogram adds a last bucket, +Inf. */
static const int64_t wait_bounds[] = { 10, 100, 1000, 10000, 60000, 300000,
	1800000, 3600000 };
static const int64_t hold_bounds[] = { 100, 1000, 10000, 60000, 300000, 1800000,
	3600000, 21600000, 86400000 };

/* Returns the label key="KEY", or NULL if there is no memory.  A byte that is not
 * UTF-8 is written as U+FFFD and two hex digits. */
static char *
make_key_label(const char *key)
{
	struct buf out = { 0 };
	const char *p = key;
	int status = buf_puts(&out, "key=\"");
	size_t len;

	for (; status == 0 && *p != '\0'; p += len == 0 ? 1 : len) {
		len = text_char_len(p, SIZE_MAX);
		if (len == 0)
			status = buf_printf(&out, "\xef\xbf\xbd%02X",
			    (unsigned char)*p);
		else if (*p == '\n')
			status = buf_puts(&out, "\\n");
		else if (*p == '"' || *p == '\\')
			status = buf_printf(&out, "\\%c", *p);
		else
			status = buf_put(&out, p, len);
	}
	if (status == -1 || buf_put(&out, "\"", 2) == -1) {
		buf_free(&out);
		return NULL;
	}
	return out.data;
}

/* Adds `value` to a metric.  It is in thousandths of the metric's unit: pass 1000 to add 1 to a
 * counter, and pass milliseconds for a metric in seconds. */
static int
add_value(struct metrics_text *s, enum metric metric, const char *labels,
    int64_t value)
{
	int64_t *at = metrics_text_find_or_add(s, metric, labels);

	if (at == NULL)
		return -1;
	*at += value;
	return 0;
}

static int
set_value(struct metrics_text *s, enum metric metric, const char *labels,
    int64_t value)
{
	int64_t *at = metrics_text_find_or_add(s, metric, labels);

	if (at == NULL)
		return -1;
	*at = value;
	return 0;
}

/* Returns a new string of the form LABELS,NAME="VALUE", or NULL if there is no memory. */
static char *
append_label(const char *labels, const char *name, const char *value)
{
	char *text;

	return asprintf(&text, "%s,%s=\"%s\"", labels, name, value) == -1 ?
	    NULL :
	    text;
}

/* Adds one to the histogram bucket with this upper bound if `counts` is true.  Otherwise only
 * makes sure that the file has a line for the bucket. */
static int
add_to_bucket(struct metrics_text *s, enum metric metric, const char *labels,
    const char *bound, bool counts)
{
	char *all = append_label(labels, "le", bound);
	int status =
	    all == NULL ? -1 : add_value(s, metric, all, counts ? 1000 : 0);

	free(all);
	return status;
}

/* Adds a duration to a histogram.  `metric` is WAIT_BUCKET or HOLD_BUCKET.  The histogram's _SUM
 * and _COUNT must come directly after it in enum metric. */
static int
add_to_histogram(struct metrics_text *s, enum metric metric, const char *labels,
    const int64_t *bounds, size_t count, int64_t ms)
{
	char bound[32];
	size_t i;

	for (i = 0; i < count; i++) {
		snprintf(bound, sizeof(bound), "%" PRId64 "%s",
		    bounds[i] / 1000,
		    bounds[i] == 10	 ? ".01" :
			bounds[i] == 100 ? ".1" :
					   "");
		if (add_to_bucket(s, metric, labels, bound, ms <= bounds[i]) ==
		    -1)
			return -1;
	}
	if (add_to_bucket(s, metric, labels, "+Inf", true) == -1 ||
	    add_value(s, metric + 1, labels, ms) == -1)
		return -1;
	return add_value(s, metric + 2, labels, 1000);
}

static int
add_run(struct metrics_text *s, const char *key, const struct outcome *o,
    int status, int64_t now_ms)
{
	char *run =
	    append_label(key, "outcome", exit_status_outcome_word(o->kind));
	int error = run == NULL ? -1 : add_value(s, RUNS, run, 1000);
	bool lost = o->kind == OUTCOME_LOST || o->went_on_after_loss;

	free(run);
	if (error == -1 ||
	    add_value(s, FAILURES, key,
		o->kind == OUTCOME_RAN && status != 0 ? 1000 : 0) == -1 ||
	    add_value(s, CONFLICTS, key, o->kind == OUTCOME_BUSY ? 1000 : 0) ==
		-1 ||
	    add_value(s, LOST, key, lost ? 1000 : 0) == -1 ||
	    add_value(s, RENEWALS, key, o->renewals * 1000) == -1 ||
	    add_to_histogram(s, WAIT_BUCKET, key, wait_bounds,
		sizeof(wait_bounds) / sizeof(wait_bounds[0]), o->wait_ms) == -1)
		return -1;
	if (o->hold_ms >= 0 &&
	    add_to_histogram(s, HOLD_BUCKET, key, hold_bounds,
		sizeof(hold_bounds) / sizeof(hold_bounds[0]), o->hold_ms) == -1)
		return -1;
	if (o->margin_ms >= 0 && set_value(s, MARGIN, key, o->margin_ms) == -1)
		return -1;
	if (o->kind == OUTCOME_RAN && status == 0 && !lost && !o->interrupted &&
	    set_value(s, LAST_SUCCESS, key, now_ms) == -1)
		return -1;
	if (set_value(s, LAST_RUN, key, now_ms) == -1)
		return -1;
	return set_value(s, LAST_STATUS, key, status * 1000LL);
}

/* Opens and locks the file at this path.  Returns its descriptor, or -1.  The
 * reason is then in *why, or in errno if *why is NULL. */
static int
open_and_lock(const char *path, const char **why)
{
	const struct timespec pause = { .tv_nsec = LOCK_PAUSE_NS };
	struct stat ours, named;
	int fd, tries;
	bool locked;

	*why = NULL;
	for (tries = 0; tries < LOCK_TRIES; tries++) {
		fd = open(path,
		    O_RDONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK |
			O_NOCTTY,
		    0666);
		if (fd == -1)
			return -1;
		if (fstat(fd, &ours) == 0 && !S_ISREG(ours.st_mode)) {
			*why = file_error_text(EINVAL);
			close(fd);
			return -1;
		}
		locked = flock(fd, LOCK_EX | LOCK_NB) == 0;
		if (!locked && errno != EWOULDBLOCK) {
			*why = strerror(errno);
			close(fd);
			return -1;
		}
		if (locked && lstat(path, &named) == 0 &&
		    named.st_ino == ours.st_ino && named.st_dev == ours.st_dev)
			return fd;
		close(fd);
		nanosleep(&pause, NULL);
	}
	*why = "other processes keep it locked";
	return -1;
}

/* Reads the metrics from fd, adds this run, and replaces the file.  Returns 0, or -1 with the
 * reason in *why, or in errno if *why is NULL. */
static int
update_file(int fd, const struct config *cfg, const struct outcome *o,
    int status, int64_t now_ms, const char **why)
{
	struct buf text = { 0 }, out = { 0 };
	char *key = make_key_label(cfg->key);
	struct metrics_text s;
	int error = -1;

	metrics_text_init(&s, defs, METRICS);
	*why = NULL;
	if (key == NULL || file_read(fd, &text, FILE_MAX_BYTES) == -1)
		goto out;
	if (metrics_text_parse(&s, text.data, text.len, why) == -1)
		goto out;
	*why = NULL;
	/* The next two functions only fail if there is no memory. */
	errno = ENOMEM;
	if (add_run(&s, key, o, status, now_ms) == -1 ||
	    metrics_text_format(&s, &out) == -1)
		goto out;
	error = file_replace(cfg->metrics, &out);
out:
	free(key);
	metrics_text_free(&s);
	buf_free(&text);
	buf_free(&out);
	return error;
}

/* Adds a run that has ended with this exit status to the file of --metrics.  If that fails, rlock
 * only prints a message. */
void
metrics_add_run(const struct config *cfg, const struct outcome *o, int status,
    int64_t now_ms)
{
	const char *why;
	int fd = open_and_lock(cfg->metrics, &why), error = -1;

	if (fd != -1) {
		error = update_file(fd, cfg, o, status, now_ms, &why);
		if (error == -1 && why == NULL)
			why = file_error_text(errno);
		close(fd);
	}
	if (error == -1)
		log_say(LOG_LEVEL_NORMAL,
		    "could not write the metrics to %s: %s", cfg->metrics,
		    why != NULL ? why : file_error_text(errno));
}
