/* SPDX-License-Identifier: MIT */
/*
 * job: what job_record.lua and history.lua write is read, nothing else is, and when a job is overdue.
 */
#include "protocol/job.h"

#include "check.h"
#include "feed.h"

#define TOKEN "rlock:1:00112233445566778899aabbccddeeff:web1:deploy:7:9:"

static struct job
job_of(const char *fields)
{
	struct reply *reply = feed(feed_fields(fields));
	struct job job;

	job_read(&job, reply);
	feed_free(reply);
	return job;
}

static void
jobs(void)
{
	struct job job = job_of(
	    "every=300000|overdue_after=600000|asked=1700000000000|marker=1700000009000 900 " TOKEN);

	CHECK_EQ(job.every_ms, 300000);
	CHECK_EQ(job.overdue_after_ms, 600000);
	CHECK(job.succeeded);
	CHECK_EQ(job.success.ended_ms, 1700000009000);
	CHECK_EQ(job.success.run_ms, 900);
	CHECK_STR(job.success.token, TOKEN);
	CHECK(!job_is_overdue(&job, 1700000009000 + 600000));
	CHECK(job_is_overdue(&job, 1700000009000 + 600001));
	/* The server's clock was set back. */
	CHECK(!job_is_overdue(&job, 1600000000000));
}

/* It counts from its first run on. */
static void
no_success_yet(void)
{
	struct job job = job_of("every=300000|overdue_after=600000|marker=1700000000000 0 ");

	CHECK(!job.succeeded);
	CHECK(!job_is_overdue(&job, 1700000600000));
	CHECK(job_is_overdue(&job, 1700000600001));
}

#define HOURLY "every=3600000|marker=1 0 |asked=1|text=@hourly|due=3600000|due_after=7200000"

static void
misses_a_time_only_after_the_grace_time(void)
{
	static const struct {
		const char *fields;
		int64_t last_ms; /* at which the job is not overdue */
	} rows[] = {
		{ HOURLY, 3600000 + 180000 },
		{ HOURLY "|grace=600000", 3600000 + 600000 },
		{ HOURLY "|grace=7200000", 3600000 + 7200000 },
		{ HOURLY "|running=3600000", 7200000 },
		{ HOURLY "|running=3600000|grace=7200000", 3600000 + 7200000 },
		{ "every=60000|marker=1 0 |text=x|due=60000|due_after=120000", 90000 },
	};
	struct job job;
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		job = job_of(rows[i].fields);
		check_true(!job_is_overdue(&job, rows[i].last_ms) &&
			job_is_overdue(&job, rows[i].last_ms + 1),
		    rows[i].fields, __FILE__, __LINE__);
	}
}

/* The job's time was at 1:00, and its grace time has ended at 1:03. */
static void
a_pause_excuses_until_its_end_or_for_an_hour(void)
{
	static const struct {
		const char *what;
		size_t count;
		struct job_pause pauses[2];
		int64_t last_ms; /* at which the job is not overdue */
	} rows[] = {
		{ "without -t", 1, { { 3000000, -1, "" } }, 6599999 },
		{ "-t is longer than an hour", 1, { { 3000000, 90000000, "" } }, 89999999 },
		{ "-t is shorter", 1, { { 3000000, 4000000, "" } }, 3999999 },
		{ "the job was overdue before", 1, { { 5000000, -1, "" } }, 8599999 },
		{ "the job is not due yet", 1, { { 1, -1, "" } }, 3780000 },
		{ "the first lasts longer", 2, { { 1, 90000000, "" }, { 2, -1, "" } }, 89999999 },
		{ "the last lasts longer", 2, { { 1, 4000000, "" }, { 3000000, -1, "" } },
		    6599999 },
	};
	struct job job;
	size_t i, n;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		job = job_of(HOURLY);
		for (n = 0; n < rows[i].count; n++)
			job_note_pause(&job, &rows[i].pauses[n]);

		check_true(!job_is_overdue(&job, rows[i].last_ms) &&
			job_is_overdue(&job, rows[i].last_ms + 1),
		    rows[i].what, __FILE__, __LINE__);
		CHECK_EQ(job_get_state(&job, rows[i].last_ms + 1), JOB_PAUSED);
	}
}

static void
a_pause_excuses_a_closed_period_too(void)
{
	struct job job = job_of(HOURLY "|tries=1|stopped=1|try_next=7200000");

	CHECK(job_is_overdue(&job, 3600002));
	job_note_pause(&job, &(struct job_pause) { .since_ms = 3600001, .until_ms = 3700000 });
	CHECK(!job_is_overdue(&job, 3600002));
	CHECK(job_is_overdue(&job, 3700000));
}

/* After --forget, the pause may still be skipping the runs of a line in some crontab. */
static void
a_pause_without_a_record_is_overdue_after_an_hour(void)
{
	struct job job = job_of("");

	CHECK(!job_is_known(&job));
	CHECK(!job_is_overdue(&job, 3601000));
	CHECK_EQ(job_get_state(&job, 3601000), JOB_NONE);

	job_note_pause(&job, &(struct job_pause) { .since_ms = 1000, .until_ms = -1 });
	CHECK(job_is_known(&job));
	CHECK(!job_is_overdue(&job, 3600999));
	CHECK(job_is_overdue(&job, 3601000));
	CHECK_STR(job_state_word(job_get_state(&job, 3601000)), "paused");

	job_note_pause(&job, &(struct job_pause) { .since_ms = 2000, .until_ms = 86400000 });
	CHECK(!job_is_overdue(&job, 86399999));
}

static void
runs(void)
{
	struct job_run run;

	CHECK_EQ(job_run_parse(&run, "1200 90000 143 timeout " TOKEN), 0);
	CHECK_EQ(run.wait_ms, 1200);
	CHECK_EQ(run.run_ms, 90000);
	CHECK_EQ(run.status, 143);
	CHECK_STR(run.outcome, "timeout");
	CHECK_STR(run.token, TOKEN);
	CHECK_EQ(job_run_parse(&run, TOKEN), 0);
	CHECK_EQ(run.wait_ms, -1);
	CHECK_EQ(run.run_ms, -1);
	CHECK_EQ(run.status, -1);
	CHECK_STR(run.outcome, "");
	CHECK_STR(run.token, TOKEN);
}

static void
nonsense(void)
{
	static const char *const texts[] = { "", " ", "a", "1", "1 2", "1 2 3", "1 2 3 ",
		"1 2 3 ran", "1 2 -3 ran " TOKEN, "1  2 3 ran x", "1 2 3 a-word-that-is-too-long x",
		"1 2 x ran " TOKEN, "99999999999999999999 2 3 ran x" };
	struct job_run run;
	size_t i;

	for (i = 0; i < CHECK_COUNT(texts); i++) {
		check_eq(job_run_parse(&run, texts[i]), -1, texts[i], __FILE__, __LINE__);
	}
	CHECK_EQ(job_of("").every_ms, 0);
	CHECK_EQ(job_of("every=1000|marker=1 x").every_ms, 0);
	CHECK_EQ(job_of("every=-1|marker=1 2 ").every_ms, 0);
	CHECK_EQ(job_of("every=9000000000000000000|marker=1 2 ").every_ms, 0);
}

int
main(void)
{
	CHECK_RUN(jobs);
	CHECK_RUN(no_success_yet);
	CHECK_RUN(misses_a_time_only_after_the_grace_time);
	CHECK_RUN(a_pause_excuses_until_its_end_or_for_an_hour);
	CHECK_RUN(a_pause_excuses_a_closed_period_too);
	CHECK_RUN(a_pause_without_a_record_is_overdue_after_an_hour);
	CHECK_RUN(runs);
	CHECK_RUN(nonsense);
	return check_done();
}
