/* SPDX-License-Identifier: MIT */
/*
 * snapshot: what the status script answers is read, and nothing else is taken
 * for it.
 */
#include "protocol/lock_status.h"

#include <stdarg.h>
#include <stdlib.h>

#include "check.h"
#include "feed.h"
#include "util/text.h"

#define ID "rlock:1:00112233445566778899aabbccddeeff"
#define TOKEN ID ":web1:deploy:7:9:"
#define COOLING "rlock:1:cooling:web1:deploy:7:9:"

/* The parts of an answer, as RESP. */
struct parts {
	const char *kind, *type, *left, *holders, *waiting, *waiters, *marker, *once_marker_left,
	    *fence, *now, *job, *runs, *rest;
};

static const struct parts unlocked = { "$0\r\n\r\n", "+none\r\n", ":-2\r\n", "*0\r\n", ":0\r\n",
	"*0\r\n", "$0\r\n\r\n", ":-2\r\n", "$0\r\n\r\n", "$4\r\n9000\r\n", "*0\r\n", "*0\r\n",
	":0\r\n:0\r\n*0\r\n*0\r\n" };

static char resp[4096];

/* A RESP string; it lasts until fifteen more are made. */
static const char *
text(const char *s)
{
	static char out[16][1024];
	static unsigned n;

	n = (n + 1) % CHECK_COUNT(out);
	snprintf(out[n], sizeof(out[n]), "$%zu\r\n%s\r\n", strlen(s), s);
	return out[n];
}

static struct reply *
answer_of(const struct parts *p)
{
	snprintf(resp, sizeof(resp), "*16\r\n%s%s%s%s%s%s%s%s%s%s%s%s%s", p->kind, p->type, p->left,
	    p->holders, p->waiting, p->waiters, p->marker, p->once_marker_left, p->fence, p->now,
	    p->job, p->runs, p->rest);
	return feed(resp);
}

/* What it holds is released at the next call. */
static struct lock_status
lock_status_of(const struct parts *p)
{
	static struct lock_status last;
	struct reply *reply = answer_of(p);
	struct fault fault;

	lock_status_destroy(&last);
	memset(&last, 0x5a, sizeof(last));
	CHECK(reply != NULL);
	CHECK_EQ(lock_status_from_reply(&last, reply, &fault), 0);
	feed_free(reply);
	return last;
}

static void
nobody(void)
{
	struct lock_status s = lock_status_of(&unlocked);

	CHECK_EQ(s.mode, LOCK_STATUS_FREE);
	CHECK_EQ(s.holder_count, 0);
	CHECK_EQ(s.waiting, 0);
	CHECK_EQ(s.waiter_count, 0);
	CHECK(!s.done);
	CHECK_EQ(s.fence, -1);
	CHECK_EQ(s.job.every_ms, 0);
	CHECK_EQ(s.run_count, 0);
	CHECK(!lock_status_is_only_min_hold(&s));
}

static void
modes(void)
{
	static const struct {
		const char *kind;
		enum lock_status_mode mode;
		int slots;
	} rows[] = {
		{ "x0", LOCK_STATUS_EXCLUSIVE, 0 },
		{ "s0", LOCK_STATUS_SHARED, 0 },
		{ "j1", LOCK_STATUS_SLOTS, 1 },
		{ "j4096", LOCK_STATUS_SLOTS, 4096 },
		{ "odd", LOCK_STATUS_FOREIGN, 0 },
	};
	struct parts p = unlocked;
	struct lock_status s;
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		p.kind = text(rows[i].kind);
		s = lock_status_of(&p);
		check_eq(s.mode, rows[i].mode, rows[i].kind, __FILE__, __LINE__);
		check_eq(s.slots, rows[i].slots, rows[i].kind, __FILE__, __LINE__);
	}
}

static void
everything(void)
{
	struct parts p = { text("j3"), "+zset\r\n", ":900\r\n", "", ":7\r\n", "",
		text("1700000000123 1500 " TOKEN), ":60000\r\n", text("1700000000123456"),
		":9000\r\n", "*0\r\n", "*0\r\n", ":0\r\n:0\r\n*0\r\n*0\r\n" };
	struct lock_status_holder h;
	struct lock_status_waiter w;
	struct lock_status s;
	char holders[512], waiters[512];

	snprintf(holders, sizeof(holders), "*8\r\n%s:900\r\n:2\r\n:1\r\n%s:-1\r\n:-1\r\n:0\r\n",
	    text(TOKEN), text("somebody"));
	snprintf(waiters, sizeof(waiters), "*8\r\n%s:30000\r\n%s:1\r\n%s:5\r\n%s:0\r\n", text("j3"),
	    text(TOKEN), text("s0"), text(ID));
	p.holders = holders;
	p.waiters = waiters;
	s = lock_status_of(&p);
	CHECK_EQ(s.mode, LOCK_STATUS_SLOTS);
	CHECK_STR(s.type, "zset");
	CHECK_EQ(s.left_ms, 900);
	CHECK_EQ(s.holder_count, 2);
	h = s.holders[0];
	CHECK_STR(h.token, TOKEN);
	CHECK_EQ(h.left_ms, 900);
	CHECK_EQ(h.slot, 2);
	CHECK_EQ(h.presence, PRESENCE_EXITED);
	h = s.holders[1];
	CHECK_STR(h.token, "somebody");
	CHECK_EQ(h.left_ms, -1);
	CHECK_EQ(h.slot, -1);
	CHECK_EQ(h.presence, PRESENCE_PLAIN);
	CHECK_EQ(s.waiting, 7);
	CHECK_EQ(s.waiter_count, 2);
	w = s.waiters[0];
	CHECK(kind_equals(w.kind, kind_parse("j3")));
	CHECK_STR(w.token, TOKEN);
	CHECK(w.listens);
	w = s.waiters[1];
	CHECK(kind_equals(w.kind, kind_parse("s0")));
	CHECK_STR(w.token, ID);
	CHECK(!w.listens);
	CHECK(s.done);
	CHECK_EQ(s.marker.ended_ms, 1700000000123);
	CHECK_EQ(s.marker.run_ms, 1500);
	CHECK_STR(s.marker.token, TOKEN);
	CHECK_EQ(s.once_marker_left_ms, 60000);
	CHECK_EQ(s.fence, 1700000000123456);
	CHECK(!lock_status_is_only_min_hold(&s));
}

/* The newest run comes first.  Without an end it runs if it holds the lock, and has
 * vanished if not.  What another program has put there is left out. */
static void
jobs(void)
{
	struct parts p = unlocked;
	struct lock_status s;
	char holders[512], runs[1024];

	snprintf(holders, sizeof(holders), "*4\r\n%s:900\r\n:-1\r\n:0\r\n", text(TOKEN));
	snprintf(runs, sizeof(runs),
	    "*8\r\n%s$4\r\n5000\r\n%s$4\r\n6000\r\n%s$4\r\n7000\r\n"
	    "%s$4\r\n8000\r\n",
	    text("1 2 3 ran " TOKEN), text(ID ":gone:::"), text("not a run"), text(TOKEN));
	p.kind = text("x0");
	p.holders = holders;
	p.job = feed_fields("every=300000|overdue_after=600000|asked=1000|marker=2000 500 " TOKEN);
	p.runs = runs;
	s = lock_status_of(&p);
	CHECK_EQ(s.now_ms, 9000);
	CHECK_EQ(s.job.every_ms, 300000);
	CHECK_EQ(s.job.success.ended_ms, 2000);
	CHECK_EQ(s.run_count, 3);
	CHECK_STR(s.runs[0].outcome, "running");
	CHECK_EQ(s.runs[0].acquired_ms, 8000);
	CHECK_EQ(s.runs[0].run_ms, 1000);
	CHECK_STR(s.runs[1].outcome, "vanished");
	CHECK_EQ(s.runs[1].acquired_ms, 6000);
	CHECK_EQ(s.runs[1].run_ms, -1);
	CHECK_STR(s.runs[2].outcome, "ran");
	CHECK_EQ(s.runs[2].status, 3);
}

#define DIGITS(d) d d d d d d d d
#define RUN(d) "rlock:1:" DIGITS(d) ":h:u:1:2:"
#define TOP RUN("aaaa")
#define STEP RUN("bbbb")
#define INNER RUN("cccc")
#define SIBLING RUN("dddd")
#define NESTED RUN("eeee")
#define ORPHAN RUN("ffff")

struct link_row {
	const char *token, *parent_digits;
	int is_step;
};

static const struct link_row tree[] = {
	{ INNER, DIGITS("bbbb"), 0 },
	{ STEP, DIGITS("aaaa"), 1 },
	{ NESTED, DIGITS("aaaa"), 0 },
	{ SIBLING, DIGITS("aaaa"), 1 },
	{ ORPHAN, DIGITS("9999"), 1 },
};

/* TOP and the runs of these links hold the lock. */
static struct lock_status
linked(const struct link_row *rows, size_t count)
{
	struct parts p = unlocked;
	char holders[1024] = "", rest[1024] = "";
	size_t i;

	text_append(holders, sizeof(holders), "*%zu\r\n%s:5\r\n:-1\r\n:0\r\n", 4 * count + 4,
	    text(TOP));
	text_append(rest, sizeof(rest), ":0\r\n:0\r\n*%zu\r\n", 3 * count);
	for (i = 0; i < count; i++) {
		text_append(holders, sizeof(holders), "%s:5\r\n:-1\r\n:0\r\n", text(rows[i].token));
		text_append(rest, sizeof(rest), "%s%s:%d\r\n", text(rows[i].token),
		    text(rows[i].parent_digits), rows[i].is_step);
	}
	text_append(rest, sizeof(rest), "*0\r\n");

	p.kind = text("x0");
	p.holders = holders;
	p.rest = rest;
	return lock_status_of(&p);
}

static void
a_link_leads_to_its_parent(void)
{
	const struct lock_status s = linked(tree, CHECK_COUNT(tree));

	CHECK_EQ(s.link_count, 5);
	CHECK(lock_status_find_link(&s, INNER) == &s.links[0]);
	CHECK(lock_status_find_link(&s, ORPHAN) == &s.links[4]);
	CHECK(lock_status_find_link(&s, TOP) == NULL);
	CHECK(lock_status_find_link(&s, NULL) == NULL);

	CHECK(!s.links[0].is_step && s.links[1].is_step);
	CHECK_STR(lock_status_find_parent(&s, &s.links[0]), STEP);
	CHECK_STR(lock_status_find_parent(&s, &s.links[1]), TOP);
	CHECK_STR(lock_status_find_parent(&s, &s.links[4]), NULL);
}

static void
a_run_is_below_its_ancestors_only(void)
{
	const struct lock_status s = linked(tree, CHECK_COUNT(tree));

	CHECK(lock_status_is_below(&s, INNER, STEP));
	CHECK(lock_status_is_below(&s, INNER, TOP));
	CHECK(lock_status_is_below(&s, ORPHAN, RUN("9999")));
	CHECK(!lock_status_is_below(&s, INNER, INNER));
	CHECK(!lock_status_is_below(&s, INNER, SIBLING));
	CHECK(!lock_status_is_below(&s, STEP, INNER));
	CHECK(!lock_status_is_below(&s, ORPHAN, TOP));
	CHECK(!lock_status_is_below(&s, STEP, "foreign"));
}

static void
steps_are_found_below_a_run(void)
{
	const struct lock_status s = linked(tree, CHECK_COUNT(tree));

	CHECK(lock_status_next_step(&s, TOP, NULL) == &s.links[1]);
	CHECK(lock_status_next_step(&s, TOP, &s.links[1]) == &s.links[3]);
	CHECK(lock_status_next_step(&s, TOP, &s.links[3]) == NULL);
	CHECK(lock_status_next_step(&s, STEP, NULL) == NULL);
}

static void
a_circle_of_links_ends_a_search(void)
{
	static const struct link_row circle[] = {
		{ INNER, DIGITS("eeee"), 0 },
		{ NESTED, DIGITS("cccc"), 0 },
	};
	const struct lock_status s = linked(circle, CHECK_COUNT(circle));

	CHECK(lock_status_is_below(&s, INNER, NESTED));
	CHECK(!lock_status_is_below(&s, INNER, TOP));
}

static void
a_step_counts_for_its_token_even_if_one_server_names_another_parent(void)
{
	static const struct link_row without_parent[] = { { INNER, DIGITS("aaaa"), 1 } };
	static const struct link_row with_parent[] = { { INNER, DIGITS("eeee"), 1 } };
	struct lock_status sum = { 0 }, from = linked(without_parent, 1);
	struct fault fault;

	CHECK_EQ(lock_status_copy(&sum, &from, &fault), 0);
	from = linked(with_parent, 1);
	CHECK_EQ(lock_status_add_links(&sum, &from), 0);

	CHECK(lock_status_next_step(&sum, NESTED, NULL) != NULL);
	lock_status_destroy(&sum);
}

static void
links_of_another_server_are_added_once(void)
{
	struct lock_status sum = { 0 }, from = linked(tree, 2);
	struct fault fault;
	size_t i;

	CHECK_EQ(lock_status_copy(&sum, &from, &fault), 0);
	from = linked(tree + 1, 3);
	CHECK_EQ(lock_status_add_links(&sum, &from), 0);
	CHECK_EQ(lock_status_add_links(&sum, &from), 0);

	CHECK_EQ(sum.link_count, 4);
	for (i = 0; i < sum.link_count; i++) {
		CHECK_STR(sum.links[i].token, tree[i].token);
		CHECK_STR(sum.links[i].parent_digits, tree[i].parent_digits);
		CHECK_EQ(sum.links[i].is_step, tree[i].is_step);
	}
	lock_status_destroy(&sum);
}

/* One that holds it, as a string. */
static struct lock_status
held_by(const char *value)
{
	struct parts p = unlocked;
	char holders[1024];

	snprintf(holders, sizeof(holders), "*4\r\n%s:5\r\n:-1\r\n:0\r\n", text(value));
	p.kind = text("x0");
	p.type = "+string\r\n";
	p.left = ":5\r\n";
	p.holders = holders;
	return lock_status_of(&p);
}

static void
foreign_and_cooling(void)
{
	struct lock_status_holder h;
	struct lock_status s = held_by("somebody else");
	char value[900];

	CHECK_EQ(s.mode, LOCK_STATUS_FOREIGN);
	CHECK(!lock_status_is_only_min_hold(&s));
	s = held_by("");
	CHECK_EQ(s.mode, LOCK_STATUS_FOREIGN);
	s = held_by(COOLING);
	CHECK_EQ(s.mode, LOCK_STATUS_EXCLUSIVE);
	CHECK(lock_status_is_only_min_hold(&s));
	memset(value, 'v', sizeof(value) - 1);
	value[sizeof(value) - 1] = '\0';
	s = held_by(value);
	CHECK_EQ(s.mode, LOCK_STATUS_FOREIGN);
	h = s.holders[0];
	CHECK_EQ(strlen(h.token), TOKEN_MAX - 1);
}

/* What others have put at our side keys is not there, for us. */
static void
odd_side_keys(void)
{
	struct parts p = unlocked;
	struct lock_status s;

	p.marker = text("yes");
	p.fence = text("many");
	p.job = feed_fields("every=300000|marker=yes");
	s = lock_status_of(&p);
	CHECK(!s.done);
	CHECK_EQ(s.job.every_ms, 0);
	CHECK_EQ(s.fence, -1);
}

static void
refused(const struct parts *p, const char *what, int line)
{
	struct reply *reply = answer_of(p);
	struct fault fault = { 0 };
	struct lock_status s;

	check_true(reply != NULL, what, __FILE__, line);
	check_eq(lock_status_from_reply(&s, reply, &fault), -1, what, __FILE__, line);
	lock_status_destroy(&s);
	check_eq(fault.code, FAULT_UNFIT, what, __FILE__, line);
	check_has(FAULT_TEXT(&fault), "unexpected answer", true, __FILE__, line);
	feed_free(reply);
}

static void
nonsense(void)
{
	static const struct {
		size_t offset;
		const char *resp;
	} rows[] = {
#define PART(name) offsetof(struct parts, name)
		{ PART(kind), ":1\r\n" },
		{ PART(kind), "$-1\r\n" },
		{ PART(kind), "$1\r\nx\r\n" },
		{ PART(kind), "$3\r\nx00\r\n" },
		{ PART(kind), "$1\r\nj\r\n" },
		{ PART(kind), "$2\r\nj0\r\n" },
		{ PART(kind), "$3\r\nj-1\r\n" },
		{ PART(kind), "$3\r\nj 1\r\n" },
		{ PART(kind), "$3\r\nj1x\r\n" },
		{ PART(kind), "$20\r\nj9999999999999999999\r\n" },
		{ PART(type), ":1\r\n" },
		{ PART(left), "$1\r\nx\r\n" },
		{ PART(left), ":-3\r\n" },
		{ PART(left), "*0\r\n" },
		{ PART(holders), "$-1\r\n" },
		{ PART(holders), "$0\r\n\r\n" },
		{ PART(holders), "*1\r\n$1\r\na\r\n" },
		{ PART(holders), "*2\r\n$1\r\na\r\n:1\r\n" },
		{ PART(holders), "*4\r\n:1\r\n:1\r\n:1\r\n:0\r\n" },
		{ PART(holders), "*4\r\n$1\r\na\r\n$1\r\na\r\n:1\r\n:0\r\n" },
		{ PART(holders), "*4\r\n$1\r\na\r\n:1\r\n:-2\r\n:0\r\n" },
		{ PART(holders), "*4\r\n$1\r\na\r\n:1\r\n:1\r\n$1\r\na\r\n" },
		{ PART(holders), "*3\r\n$1\r\na\r\n:1\r\n:1\r\n" },
		{ PART(holders), "*5\r\n$1\r\na\r\n:1\r\n:1\r\n:0\r\n:0\r\n" },
		{ PART(waiting), ":-1\r\n" },
		{ PART(waiting), "$-1\r\n" },
		{ PART(waiters), "$0\r\n\r\n" },
		{ PART(waiters), "*3\r\n$2\r\nx0\r\n:1\r\n$1\r\na\r\n" },
		{ PART(waiters), "*4\r\n:1\r\n:1\r\n$1\r\na\r\n:1\r\n" },
		{ PART(waiters), "*4\r\n$2\r\nx0\r\n$1\r\na\r\n$1\r\na\r\n:1\r\n" },
		{ PART(waiters), "*4\r\n$2\r\nx0\r\n:1\r\n:1\r\n:1\r\n" },
		{ PART(waiters), "*4\r\n$2\r\nx0\r\n:1\r\n$1\r\na\r\n$1\r\na\r\n" },
		{ PART(marker), ":1\r\n" },
		{ PART(once_marker_left), "$0\r\n\r\n" },
		{ PART(fence), "*0\r\n" },
		{ PART(fence), ":-1\r\n" },
		{ PART(now), "$1\r\nx\r\n" },
		{ PART(job), ":1\r\n" },
		{ PART(runs), "$0\r\n\r\n" },
		{ PART(runs), "*1\r\n$1\r\na\r\n" },
		{ PART(runs), "*2\r\n$1\r\na\r\n$1\r\nb\r\n" },
#undef PART
	};
	struct parts p;
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		char label[40];

		p = unlocked;
		*(const char **)(void *)((char *)&p + rows[i].offset) = rows[i].resp;
		snprintf(label, sizeof(label), "row %zu", i);
		refused(&p, label, __LINE__);
	}
}

static void
other_shapes(void)
{
	static const char *const shapes[] = { "$-1\r\n", "*-1\r\n", "*0\r\n", ":1\r\n", "+OK\r\n",
		"*1\r\n:0\r\n" };
	struct fault fault;
	struct lock_status s;
	struct reply *r;
	size_t i;

	for (i = 0; i < CHECK_COUNT(shapes); i++) {
		r = feed(shapes[i]);
		CHECK(r != NULL);
		CHECK_EQ(lock_status_from_reply(&s, r, &fault), -1);
		lock_status_destroy(&s);
		CHECK_EQ(fault.code, FAULT_UNFIT);
		feed_free(r);
	}
	r = feed("-NOPERM this user has no permissions\r\n");
	CHECK_EQ(lock_status_from_reply(&s, r, &fault), -1);
	lock_status_destroy(&s);
	CHECK_EQ(fault.code, FAULT_DENIED);
	feed_free(r);
}

static void
pauses(void)
{
	struct parts p = unlocked;
	struct lock_status s;
	char rest[512];

	snprintf(rest, sizeof(rest),
	    ":0\r\n:0\r\n*0\r\n*6\r\n%s:1000\r\n:0\r\n%s:2000\r\n:9500\r\n", text(TOKEN),
	    text(TOKEN "deploy"));
	p.rest = rest;
	s = lock_status_of(&p);

	CHECK_EQ(s.pause_count, 2);
	CHECK_STR(s.pauses[0].token, TOKEN);
	CHECK_EQ(s.pauses[0].since_ms, 1000);
	CHECK_EQ(s.pauses[0].until_ms, -1);
	CHECK_STR(s.pauses[1].token, TOKEN "deploy");
	CHECK_EQ(s.pauses[1].since_ms, 2000);
	CHECK_EQ(s.pauses[1].until_ms, 9500);
	CHECK_EQ(job_get_state(&s.job, s.now_ms), JOB_PAUSED);
	CHECK_EQ(s.job.excused_until_ms, 1000 + 3600000);
}

int
main(void)
{
	CHECK_RUN(nobody);
	CHECK_RUN(modes);
	CHECK_RUN(everything);
	CHECK_RUN(jobs);
	CHECK_RUN(a_link_leads_to_its_parent);
	CHECK_RUN(a_run_is_below_its_ancestors_only);
	CHECK_RUN(steps_are_found_below_a_run);
	CHECK_RUN(a_circle_of_links_ends_a_search);
	CHECK_RUN(a_step_counts_for_its_token_even_if_one_server_names_another_parent);
	CHECK_RUN(links_of_another_server_are_added_once);
	CHECK_RUN(foreign_and_cooling);
	CHECK_RUN(odd_side_keys);
	CHECK_RUN(nonsense);
	CHECK_RUN(other_shapes);
	CHECK_RUN(pauses);
	return check_done();
}
