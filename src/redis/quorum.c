/* SPDX-License-Identifier: MIT */
/*
 * quorum: sends each request to the servers.  Renewals and releases go only to those that may have
 * granted the lock.  With several servers, rlock keeps one copy of struct lock per server, since
 * their answers may differ: the lock may have nested runs on one server, and none on another.
 *
 * A "round" is one request to the servers, and lasts until their answers, the votes, decide the
 * result.  A "question" is the caller's current request.
 *
 * A nested run is an rlock that a holder's command has started for the same lock.
 */
#include "redis/quorum.h"

#include <stdlib.h>
#include <string.h>

#include "util/system.h"
#include "protocol/lease_times.h"
#include "redis/quorum_private.h"

#define SHORT_WAIT_MIN_MS 50

/* Count the votes right after a renewal or release has begun.  If no server has granted the lock,
 * no request was sent, so no answer will arrive to end the round. */
static void
quorum_on_round_timer(void *arg)
{
	struct quorum *q = arg;

	if (q->asking)
		quorum_end_round_if_decided(q);
}

static void
init_round(struct quorum *q, enum round round, enum lock_op op)
{
	q->round = round;
	q->op = op;
	q->asking = true;
	q->sent_at = system_now();
	loop_timer_clear(q->loop, &q->rival_timer);
	q->holder[0] = '\0';
	q->endless = false;
	q->fault_ends_round = false;
	fault_set(&q->fault, FAULT_NONE, 0, "%s", "");
}

/*
 * While rlock waits for a server that is down, it holds the lock on the servers that have granted
 * it.  That blocks other runs, even if this run never gets a majority.  So if a server has stopped
 * answering, wait for a tenth of the usual time, but at least SHORT_WAIT_MIN_MS.  In every fourth
 * round, wait for the full time, so that a server that is up again, but slow, can still vote.
 */
static void
limit_wait_for_unreachable_server(struct quorum_server *s)
{
	int64_t short_ms = s->limit_ms / 10;

	if (s->unanswered_since == 0 ||
	    system_now() - s->unanswered_since < s->limit_ms)
		return;
	if (++s->unanswered_rounds % 4 == 0)
		return;
	if (short_ms < SHORT_WAIT_MIN_MS)
		short_ms = SHORT_WAIT_MIN_MS;
	if (short_ms < s->limit_ms)
		s->limit_ms = short_ms;
}

static void
ask_all_to_acquire(struct quorum *q, const struct lock *lock, enum lock_op op)
{
	struct quorum_server *s;

	for (s = q->servers; s < q->servers + q->count; s++) {
		limit_wait_for_unreachable_server(s);
		s->lock = *lock;
		/* "0" means "not in a queue".  Several servers have no common queue. */
		strcpy(s->lock.ticket, "0");
		s->granted = s->released = false;
		*quorum_vote_of(s) = VOTE_OPEN;
		quorum_ask_server(s,
		    op == LOCK_ACQUIRE_FAST ? LOCK_ACQUIRE_FAST :
					      LOCK_ACQUIRE_NOW,
		    false);
	}
}

/* Copy lock->release to this server's copy of the lock.  If that copy does not have the token of
 * `lock`, an earlier rlock --acquire has taken the lock, and this is --renew or --release.  Then
 * rlock does not know which servers have granted the lock, and assumes that all have. */
static void
update_lock_or_assume_granted(struct quorum_server *s, const struct lock *lock)
{
	if (strcmp(s->lock.token, lock->token) != 0) {
		s->lock = *lock;
		s->granted = true;
		s->released = false;
	}
	s->lock.release = lock->release;
}

static void
ask_to_renew(struct quorum *q, const struct lock *lock)
{
	struct quorum_server *s;

	for (s = q->servers; s < q->servers + q->count; s++) {
		update_lock_or_assume_granted(s, lock);
		*quorum_vote_of(s) =
		    s->granted || s->maybe_granted ? VOTE_OPEN : VOTE_NOT_ASKED;
		if (*quorum_vote_of(s) == VOTE_OPEN)
			quorum_ask_server(s, LOCK_RENEW, false);
	}
	loop_timer_set(q->loop, &q->round_timer, q->sent_at);
}

/* Was a release sent to this server outside of a round, and is it still under way? */
static bool
is_being_released(const struct quorum_server *s)
{
	return s->outside_round &&
	    (s->op == LOCK_RELEASE_FAST || s->op == LOCK_RELEASE);
}

static void
ask_to_release(struct quorum *q, const struct lock *lock)
{
	struct quorum_server *s;

	for (s = q->servers; s < q->servers + q->count; s++) {
		update_lock_or_assume_granted(s, lock);
		/* A server that has not answered the request for the lock may have granted it.
		   Count it as unreachable: VOTE_NOT_ASKED would be a vote that the lock was
		   lost. */
		*quorum_vote_of(s) = s->granted || is_being_released(s) ?
		    VOTE_OPEN :
		    s->released	     ? VOTE_OK :
		    s->maybe_granted ? VOTE_UNREACHABLE :
				       VOTE_NOT_ASKED;
		/* If a release is already under way on this server, its answer becomes the vote. */
		if (is_being_released(s))
			s->outside_round = false;
		else if (s->granted)
			quorum_ask_server_to_release(s, false);
		else if (s->maybe_granted)
			quorum_release_on_server(s);
	}
	loop_timer_set(q->loop, &q->round_timer, q->sent_at);
}

static void
ask_for_status(struct quorum *q, const struct lock *lock)
{
	struct quorum_server *s;

	for (s = q->servers; s < q->servers + q->count; s++) {
		s->lock = *lock;
		*quorum_vote_of(s) = VOTE_OPEN;
		quorum_ask_server(s, LOCK_STATUS, false);
	}
}

static void
start_round(struct quorum *q, struct lock *lock, enum lock_op op,
    int64_t limit_ms)
{
	int i;

	q->lock = lock;
	for (i = 0; i < q->count; i++)
		q->servers[i].limit_ms = limit_ms;
	switch (op) {
	case LOCK_ACQUIRE_FAST:
	case LOCK_ACQUIRE_OR_QUEUE:
	case LOCK_ACQUIRE_QUEUED:
	case LOCK_ACQUIRE_NOW:
	case LOCK_ACQUIRE_POLLING:
		init_round(q, ROUND_ACQUIRE, op);
		ask_all_to_acquire(q, lock, op);
		break;
	case LOCK_RENEW:
		init_round(q, ROUND_RENEW, op);
		ask_to_renew(q, lock);
		break;
	case LOCK_RELEASE_FAST:
	case LOCK_RELEASE:
		init_round(q, ROUND_RELEASE, op);
		ask_to_release(q, lock);
		break;
	case LOCK_STATUS:
		init_round(q, ROUND_STATUS, op);
		ask_for_status(q, lock);
		break;
	case LOCK_SCAN:
	case LOCK_REDIS_COMMAND:
	case LOCK_BREAK:
		/* These operations need no round: rlock sends them to one server at a time, each
		 * through a quorum that has only that server. */
		break;
	}
}

/* Asks the servers to do op with this lock.  The loop later calls the handler `answer` or `failed`.
 * Each server has at most limit_ms to answer.  A single server gets extra time for connecting,
 * unless limit_covers_connect is set. */
void
quorum_ask(struct quorum *q, struct lock *lock, enum lock_op op,
    int64_t limit_ms, bool limit_covers_connect)
{
	int64_t each_ms;

	if (q->count == 1) {
		server_ask(q->servers[0].server, lock, op, limit_ms,
		    limit_covers_connect);
		return;
	}
	each_ms = lease_times_vote_timeout_ms(lock->ttl_ms);
	start_round(q, lock, op, each_ms < limit_ms ? each_ms : limit_ms);
}

/* Asks about `count` locks at once.  With several servers, count must be 1. */
void
quorum_ask_about_locks(struct quorum *q, struct lock *locks, size_t count,
    enum lock_op op, int64_t limit_ms)
{
	if (q->count == 1)
		server_ask_about_locks(q->servers[0].server, locks, count, op,
		    limit_ms);
	else
		start_round(q, locks, op, limit_ms);
}

struct quorum *
quorum_new(struct loop *loop, const struct config *cfg, const char *conn_name,
    struct fault *fault)
{
	struct quorum *q = calloc(1,
	    sizeof(*q) + (size_t)cfg->server_count * sizeof(q->servers[0]));
	struct quorum_server *s;

	if (q == NULL) {
		fault_set_no_memory(fault);
		return NULL;
	}
	q->loop = loop;
	loop_timer_init(&q->round_timer, quorum_on_round_timer, q);
	loop_timer_init(&q->rival_timer, quorum_acquire_after_rival_released,
	    q);
	for (; q->count < cfg->server_count; q->count++) {
		s = &q->servers[q->count];
		s->quorum = q;
		s->endpoint = config_get_server(cfg, q->count);
		s->server =
		    server_new(loop, cfg, s->endpoint, conn_name, fault);
		if (s->server == NULL) {
			quorum_free(q);
			return NULL;
		}
		server_set_handlers(s->server, &quorum_server_handlers, s);
	}
	return q;
}

void
quorum_free(struct quorum *q)
{
	int i;

	if (q == NULL)
		return;
	loop_timer_clear(q->loop, &q->round_timer);
	loop_timer_clear(q->loop, &q->rival_timer);
	for (i = 0; i < q->count; i++)
		server_free(q->servers[i].server);
	free(q);
}

/* Pass all answers and failures to these handlers from now on.  If a question is under way, its
 * result is not reported. */
void
quorum_set_handlers(struct quorum *q, const struct server_handlers *handlers,
    void *arg)
{
	q->handlers = handlers;
	q->arg = arg;
	q->asking = false;
	if (q->count == 1)
		server_set_handlers(q->servers[0].server, handlers, arg);
}

/* The descriptor of the file that holds a local: lock, or -1 if the lock is on a server. */
int
quorum_get_lock_file_fd(const struct quorum *q)
{
	return server_get_lock_file_fd(q->servers[0].server);
}

/* One of several servers may refuse rlock's requests, for example because of a wrong password.
 * Returns the next such error that the user has not seen, and marks it as reported.  Returns NULL
 * if there is nothing to report. */
const struct fault *
quorum_next_refusal_to_report(struct quorum *q)
{
	struct quorum_server *s;

	/* If the whole round has failed, the message about that already gives a reason. */
	if (q->last_round_failed)
		return NULL;
	for (s = q->servers; s < q->servers + q->count; s++)
		if (s->refusal.code != FAULT_NONE && !s->refusal_reported) {
			s->refusal_reported = true;
			return &s->refusal;
		}
	return NULL;
}

const char *
quorum_timeout_reason(const struct quorum *q)
{
	return q->count == 1 ?
	    server_timeout_reason(q->servers[0].server) :
	    "fewer than a majority of the servers answered in time";
}

/* Has the server answered the last login, even with a refusal?  Always true for several servers. */
bool
quorum_answered_last_login(const struct quorum *q)
{
	return q->count > 1 || server_answered_last_login(q->servers[0].server);
}

/* Was anything sent to any server, on its current connection?  Always true for a local lock. */
bool
quorum_has_sent_anything(const struct quorum *q)
{
	bool sent = false;
	int i;

	for (i = 0; i < q->count; i++)
		sent = sent || server_has_sent_anything(q->servers[i].server);
	return sent;
}

/* With a single server: a request for the lock that has no answer yet may still be granted.  So
 * send LOCK_RELEASE_FAST after it.  Its script is short, so it is likely to arrive even if rlock
 * exits. */
void
quorum_release_fast_if_unanswered(struct quorum *q, const struct lock *lock)
{
	/* With several servers, there is nothing to do here: the caller asks for a release next,
	 * and ask_to_release then sends LOCK_RELEASE_FAST to each server that has not answered. */
	if (q->count == 1)
		server_release_fast_if_unanswered(q->servers[0].server, lock);
}

/* Sends a release, and disconnects without waiting for the answer.  With several servers, this
 * closes only the connections on which a request for the lock has failed. */
void
quorum_release_and_disconnect(struct quorum *q, const struct lock *lock)
{
	q->asking = false;
	loop_timer_clear(q->loop, &q->rival_timer);
	if (q->count == 1)
		server_release_and_disconnect(q->servers[0].server, lock);
	else
		quorum_release_where_maybe_granted(q);
}

void
quorum_disconnect(struct quorum *q)
{
	int i;

	q->asking = false;
	loop_timer_clear(q->loop, &q->rival_timer);
	for (i = 0; i < q->count; i++) {
		server_disconnect(q->servers[i].server);
		q->servers[i].unanswered_since = 0; /* no request is pending */
	}
}

void
quorum_cancel_question(struct quorum *q)
{
	/* With several servers, answers that are under way are still noted, so that rlock
	   knows which servers have granted the lock. */
	q->asking = false;
	loop_timer_clear(q->loop, &q->round_timer);
	if (q->count == 1)
		server_cancel_question(q->servers[0].server);
}
