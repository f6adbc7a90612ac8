/* SPDX-License-Identifier: MIT */
/*
 * crowd: many who wait for one lock, all in one process, so that what is
 * measured is the protocol and not the start of programs.
 *
 *   crowd rlock N       N wait in line as rlock does: its core says what to
 *                       ask and reads the answers (the one part of rlock here)
 *   crowd retry N       N wait as libraries do that wake all by one message:
 *                       each listens, and when the lock is released asks again
 *   crowd renew N SECONDS   N locks, each renewed again as soon as it has been; a
 *                       lost one ends the program
 *
 * Environment: BENCH_SERVER (unix:PATH).  All wait first; then the lock is let
 * go, and each that gets it releases it at once, until all have had it.  Prints
 * hand-overs a second for the first fifth, during which four fifths and more
 * wait; what was sent for each of all; and how many were overtaken.  It does not
 * sleep in between: to be woken takes longer than what is measured.
 */
#include <fcntl.h>
#include <sys/epoll.h>

#include "bench.h"
#include "protocol/answer.h"
#include "protocol/request.h"
#include "redis/resp.h"

#define LISTENERS_MAX 20000
#define BOUND_S 300
#define TTL_MS 30000

enum state { JOINING, WAITING, PROVING, RELEASING, DONE };

struct waiter {
	struct lock lock;
	struct resp_parser *resp,
	    *ear; /* ear: of the connection that listens */
	enum state state;
	int fd, ear_fd;
	int skip; /* replies to come that are not the one waited for */
	bool listening, told;
};

static struct waiter *waiters;
static int poller, count, done, overtaken, last_done = -1;
static int64_t sent;
static const char *server_name;

/* A hash that counts how often its owner has it, and a message for all. */
static const char try_script[] =
    "if redis.call('EXISTS',KEYS[1])==0 "
    "or redis.call('HEXISTS',KEYS[1],ARGV[1])==1 then "
    "redis.call('HINCRBY',KEYS[1],ARGV[1],1) "
    "redis.call('PEXPIRE',KEYS[1],30000) return -1 end "
    "return redis.call('PTTL',KEYS[1])";
static const char let_go_script[] =
    "if redis.call('HEXISTS',KEYS[1],ARGV[1])==0 then return 0 end "
    "if redis.call('HINCRBY',KEYS[1],ARGV[1],-1)>0 then return 0 end "
    "redis.call('DEL',KEYS[1]) redis.call('PUBLISH',KEYS[2],'0') return 1";

static int
connection(int who)
{
	struct epoll_event event = { .events = EPOLLIN,
		.data.u32 = (uint32_t)who };
	int fd = dial(server_name);

	if (epoll_ctl(poller, EPOLL_CTL_ADD, fd, &event) == -1)
		die("epoll_ctl");
	return fd;
}

static void
put(struct buf *out, int argc, const char *const *argv)
{
	resp_append_command(out, argc, argv);
	if (out->failed)
		die("memory");
	sent++;
}

static void
flush(int fd, struct buf *out)
{
	size_t at = 0;
	ssize_t n;

	for (; at < out->len; at += (size_t)n)
		if ((n = write(fd, out->data + at, out->len - at)) == -1)
			die("write");
	buf_free(out);
}

/* What rlock would send for op, in its form. */
static void
ask_lock(struct waiter *w, enum lock_op op)
{
	static const char *const multi[] = { "MULTI" },
				 *const exec[] = { "EXEC" },
				 *const unsubscribe[] = { "UNSUBSCRIBE" };
	struct buf out = { 0 };
	struct request request;

	request_fill(&(struct question) { .op = op, .lock = &w->lock },
	    &request);
	w->skip = 0;
	if (w->listening) {
		put(&out, 1, unsubscribe);
		w->skip = 1;
	}
	w->listening = request.subscribe;
	if (request.subscribe) {
		const char *const subscribe[] = { "SUBSCRIBE",
			request.channel };

		put(&out, 1, multi);
		put(&out, request.argc, request.argv);
		put(&out, 2, subscribe);
		put(&out, 1, exec);
		w->skip += 3;
	} else
		put(&out, request.argc, request.argv);
	flush(w->fd, &out);
}

static void
finish(struct waiter *w)
{
	int n = (int)(w - waiters);

	w->state = DONE;
	done++;
	if (n < last_done)
		overtaken++;
	else
		last_done = n;
}

/* An answer of rlock's scripts, or a message. */
static void
heard(struct waiter *w, const struct reply *reply)
{
	struct answer answer;
	const char *text;
	int64_t left, rank;
	size_t len;

	if (resp_is_message(reply, &text, &len)) {
		if (w->state == WAITING &&
		    answer_parse_notification(&w->lock, text, len, &left,
			&rank) == MESSAGE_GRANT) {
			w->state = PROVING;
			ask_lock(w, LOCK_ACQUIRE_NOW);
		}
		return;
	}
	if (w->skip > 0) {
		w->skip--;
		return;
	}
	if (w->state == JOINING) { /* EXEC's: the script's and SUBSCRIBE's */
		answer_read(&w->lock, LOCK_ACQUIRE_OR_QUEUE, reply_at(reply, 0),
		    &answer);
		if (answer.verdict != VERDICT_HELD)
			die("joining");
		w->state = WAITING;
		done++;
		return;
	}
	answer_read(&w->lock,
	    w->state == PROVING ? LOCK_ACQUIRE_NOW : LOCK_RELEASE, reply,
	    &answer);
	if (w->state == PROVING && answer.verdict == VERDICT_OK) {
		w->state = RELEASING;
		ask_lock(w, LOCK_RELEASE);
	} else if (w->state == RELEASING &&
	    (answer.verdict == VERDICT_OK ||
		answer.verdict == VERDICT_ASK_AGAIN)) {
		if (answer.verdict == VERDICT_ASK_AGAIN && !answer.released)
			ask_lock(w, LOCK_RELEASE);
		else
			finish(w);
	} else
		die("an answer");
}

static void
try(struct waiter *w)
{
	const char *const words[] = { "EVAL", try_script, "1", "crowd",
		w->lock.grant.token };
	struct buf out = { 0 };

	put(&out, 5, words);
	flush(w->fd, &out);
}

static void
let_go(struct waiter *w)
{
	const char *const words[] = { "EVAL", let_go_script, "2", "crowd",
		"crowd:released", w->lock.grant.token };
	struct buf out = { 0 };

	put(&out, 6, words);
	flush(w->fd, &out);
}

static void
listen_to_all(struct waiter *w)
{
	static const char *const words[] = { "SUBSCRIBE", "crowd:released" };
	struct buf out = { 0 };

	put(&out, 2, words);
	flush(w->ear_fd, &out);
}

/* The same for those who are all woken. */
static void
heard_retry(struct waiter *w, const struct reply *reply, bool ear)
{
	const char *text;
	size_t len;

	if (ear) {
		if (!resp_is_message(reply, &text, &len)) {
			try(w); /* subscribed */
			w->state = JOINING;
		} else if (w->state == WAITING) {
			w->state = PROVING;
			try(w);
		} else if (w->state == PROVING)
			w->told = true; /* once more when the answer is there */
		return;
	}
	switch (w->state) {
	case JOINING:
		w->state = WAITING;
		done++;
		break;
	case PROVING:
		w->state = WAITING;
		if (reply_int(reply, -2) == -1) {
			w->state = RELEASING;
			let_go(w);
		} else if (w->told) {
			w->told = false;
			w->state = PROVING;
			try(w);
		}
		break;
	case RELEASING:
		finish(w);
		break;
	case WAITING:
	case DONE:
		break;
	}
}

static void
heard_renewed(struct waiter *w, const struct reply *reply)
{
	struct answer answer;

	answer_read(&w->lock,
	    w->state == JOINING ? LOCK_ACQUIRE_FIRST : LOCK_RENEW, reply,
	    &answer);
	if (answer.verdict != VERDICT_OK)
		die("a lock is lost");
	done++;
	if (w->state == WAITING)
		ask_lock(w, LOCK_RENEW);
	w->state = WAITING;
}

/* Read what is there; who is the number of the waiter, or of its ear. */
static void
receive(const char *how, int who)
{
	struct waiter *w = &waiters[who % count];
	bool ear = who >= count;
	struct resp_parser *resp = ear ? w->ear : w->resp;
	static char data[65536];
	struct reply *reply;
	ssize_t n;

	n = read(ear ? w->ear_fd : w->fd, data, sizeof(data));
	if (n <= 0)
		die("read");
	resp_feed(resp, data, (size_t)n);
	while (resp_next_reply(resp, &reply) == 0 && reply != NULL) {
		if (reply_error(reply) != NULL) {
			fprintf(stderr, "bench: %s\n", reply_error(reply));
			exit(1);
		}
		if (strcmp(how, "rlock") == 0)
			heard(w, reply);
		else if (strcmp(how, "retry") == 0)
			heard_retry(w, reply, ear);
		else
			heard_renewed(w, reply);
		resp_free_reply(reply);
	}
}

/* Until so many are done; without a number, until that time. */
static void
turn(const char *how, int wanted, int64_t until)
{
	int64_t end = now_ns(CLOCK_MONOTONIC) + BOUND_S * INT64_C(1000000000);
	struct epoll_event events[512];
	int n, i;

	while (wanted >= 0 ? done < wanted : now_ns(CLOCK_MONOTONIC) < until) {
		n = epoll_wait(poller, events, 512, 0);
		for (i = 0; i < n; i++)
			receive(how, (int)events[i].data.u32);
		if (now_ns(CLOCK_MONOTONIC) > end) {
			errno = ETIMEDOUT;
			die(how);
		}
	}
}

static void
begin(struct waiter *w, int n, const struct token_holder *owner, bool renew)
{
	struct config cfg = {
		.prefix = "lock:", .key = "crowd", .ttl_ms = TTL_MS
	};
	struct fault fault;
	char name[32];

	if (renew) {
		snprintf(name, sizeof(name), "crowd%d", n);
		cfg.key = name;
	}
	if (lock_init_without_token(&w->lock, &cfg, cfg.key, "", &fault) ==
		-1 ||
	    token_make(owner, "", w->lock.grant.token) == -1 ||
	    (w->resp = resp_new_parser()) == NULL ||
	    (w->ear = resp_new_parser()) == NULL)
		die("memory");
	lock_clear_held_slot_and_fence(&w->lock);
	w->fd = connection(n);
}

int
main(int argc, char **argv)
{
	struct token_holder owner;
	struct waiter holder = { .state = PROVING };
	int64_t from;
	const char *how = argc > 1 ? argv[1] : "";
	bool renew = strcmp(how, "renew") == 0,
	     line = strcmp(how, "rlock") == 0;
	double seconds;
	int i, first;

	count = argc > 2 ? atoi(argv[2]) : 0;
	server_name = getenv("BENCH_SERVER");
	if (server_name == NULL || count < 1 || count > LISTENERS_MAX ||
	    (renew && argc < 4) ||
	    (!renew && !line && strcmp(how, "retry") != 0)) {
		fprintf(stderr, "usage: see the head of crowd.c\n");
		return 64;
	}
	poller = epoll_create1(EPOLL_CLOEXEC);
	waiters = calloc((size_t)count, sizeof(*waiters));
	if (poller == -1 || waiters == NULL)
		die("start");
	token_holder_init(&owner, "");
	if (renew) {
		for (i = 0; i < count; i++) {
			begin(&waiters[i], i, &owner, true);
			ask_lock(&waiters[i], LOCK_ACQUIRE_FIRST);
			turn(how, i + 1, 0);
		}
		done = 0;
		for (i = 0; i < count; i++)
			ask_lock(&waiters[i], LOCK_RENEW);
		turn(how, -1,
		    now_ns(CLOCK_MONOTONIC) + atoll(argv[3]) * 1000000000);
		printf("renewals %d %.0f\n", count, done / atof(argv[3]));
		return 0;
	}

	/* The holder is nobody's business but ours. */
	begin(&holder, 0, &owner, false);
	if (epoll_ctl(poller, EPOLL_CTL_DEL, holder.fd, NULL) == -1)
		die("epoll_ctl");
	if (line)
		ask_lock(&holder, LOCK_ACQUIRE_FIRST);
	else
		try(&holder);
	for (i = 0; i < count; i++) {
		begin(&waiters[i], i, &owner, false);
		if (line)
			ask_lock(&waiters[i], LOCK_ACQUIRE_OR_QUEUE);
		else {
			waiters[i].ear_fd = connection(count + i);
			listen_to_all(&waiters[i]);
		}
		turn(how, i + 1, 0);
	}
	done = 0;
	sent = 0;
	from = now_ns(CLOCK_MONOTONIC);
	if (line)
		ask_lock(&holder, LOCK_RELEASE);
	else
		let_go(&holder);
	first = count < 5 ? 1 : count / 5;
	turn(how, first, 0);
	seconds = (double)(now_ns(CLOCK_MONOTONIC) - from) / 1e9;
	first = done;
	turn(how, count, 0);
	printf("crowd %s.%d %.1f %.2f %d\n", how, count, first / seconds,
	    (double)sent / count, overtaken);
	return 0;
}
