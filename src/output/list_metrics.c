/* SPDX-License-Identifier: MIT */
#include "output/list_metrics.h"

#include <inttypes.h>

#include "util/system.h"
#include "output/job_text.h"
#include "output/metrics.h"

enum { HOLDERS, WAITERS, STATE, OVERDUE, LAST_SUCCESS, LAST_FAILURE, RUNNING_SINCE, NEXT };

static const char *const defs[LIST_METRICS][2] = {
	[HOLDERS] = { "lock_holders", "Holders of the lock." },
	[WAITERS] = { "lock_waiters", "Waiters for the lock." },
	[STATE] = { "job_state", "1 for the state that the job is in." },
	[OVERDUE] = { "job_overdue", "1 if --overdue reports the job." },
	[LAST_SUCCESS] = { "job_last_success_timestamp_seconds",
	    "When the last successful run ended, on any host." },
	[LAST_FAILURE] = { "job_last_failure_timestamp_seconds",
	    "When the last unsuccessful attempt ended." },
	[RUNNING_SINCE] = { "job_running_since_timestamp_seconds",
	    "When the attempt that is running got the lock." },
	[NEXT] = { "job_next_timestamp_seconds", "The next scheduled time." },
};

static void
put_head(struct buf *out, const char *name, const char *help)
{
	buf_printf(out, "# HELP rlock_%s %s\n# TYPE rlock_%s gauge\n", name, help, name);
}

/* `state` is the value of a second label, or NULL. */
static void
add(struct list_metrics *m, int metric, const char *key, const char *state, int64_t value)
{
	struct buf *out = &m->lines[metric];

	buf_printf(out, "rlock_%s{", defs[metric][0]);
	metrics_put_key_label(out, key);
	if (state != NULL)
		buf_printf(out, ",state=\"%s\"", state);
	buf_printf(out, "} %" PRId64 "\n", value);
}

void
list_metrics_add(struct list_metrics *m, const char *key, const struct lock_status *s)
{
	enum job_state state = job_get_state(&s->job, s->now_ms), each;
	int64_t next_ms = job_text_next_ms(&s->job, s->now_ms);

	add(m, HOLDERS, key, NULL, (int64_t)s->holder_count);
	add(m, WAITERS, key, NULL, s->waiting);
	if (state == JOB_NONE)
		return;

	m->jobs++;
	for (each = JOB_RUNNING; each <= JOB_OVERDUE; each++)
		add(m, STATE, key, job_state_word(each), each == state);
	add(m, OVERDUE, key, NULL, job_is_overdue(&s->job, s->now_ms));

	if (s->job.succeeded)
		add(m, LAST_SUCCESS, key, NULL, s->job.success.ended_ms / 1000);
	if (s->job.failure.at_ms > 0)
		add(m, LAST_FAILURE, key, NULL, s->job.failure.at_ms / 1000);
	if (s->job.running_since_ms > 0)
		add(m, RUNNING_SINCE, key, NULL, s->job.running_since_ms / 1000);
	if (next_ms >= 0)
		add(m, NEXT, key, NULL, next_ms / 1000);
}

void
list_metrics_finish(struct list_metrics *m, struct buf *out)
{
	int i;

	for (i = 0; i < LIST_METRICS; i++) {
		if (m->lines[i].len > 0) {
			put_head(out, defs[i][0], defs[i][1]);
			buf_put(out, m->lines[i].data, m->lines[i].len);
		}
		out->failed = out->failed || m->lines[i].failed;
		buf_free(&m->lines[i]);
	}

	put_head(out, "jobs", "Jobs with --every that the server knows.");
	buf_printf(out, "rlock_jobs %zu\n", m->jobs);
	put_head(out, "list_timestamp_seconds", "When this list was made.");
	buf_printf(out, "rlock_list_timestamp_seconds %" PRId64 "\n", system_wall_ms() / 1000);
}
