/* SPDX-License-Identifier: MIT */
/*
 * server: sends requests ("questions") to one server, on at most two connections.  If the server
 * does not answer a question in time, the next question goes out on a new connection.  The old
 * one stays open for a while, since a late answer still counts: renewing or releasing a lock
 * twice has the same effect as once.  If both questions ask for the same operation, the first
 * answer to either of them counts.  All other late answers are ignored.  Each question has a
 * number, its tag, which is passed back with its answers.
 *
 * The "owner" is the code that has called server_set_handlers, and gets the answers.
 */
#include "redis/server_parts.h"

#include <stdlib.h>
#include <string.h>

#include "util/system.h"

_Static_assert(SERVER_BATCH_MAX <= CONN_PENDING_MAX, "what conn_send takes");

/* Stop the timer of the question, and pass the failure to the owner's handler `failed`. */
void
server_report_failure(struct server *v, enum server_failure why,
    const struct fault *fault)
{
	v->asking = false;
	loop_timer_clear(v->loop, &v->timer);
	v->handlers->failed(v->arg, why, fault);
}

/* Pass an answer to the owner.  A question about several locks gets one answer for each lock, and
 * the time limit starts again after each answer. */
static void
deliver_answer(struct server *v, struct answer *answer)
{
	if (--v->answers_due == 0) {
		v->asking = v->accepting = false;
		loop_timer_clear(v->loop, &v->timer);
	} else
		loop_timer_set(v->loop, &v->timer,
		    system_now_plus(v->limit_ms));
	v->handlers->answer(v->arg, answer);
	answer_free_status_and_names(answer);
}

static void
server_on_answer(void *arg, struct conn *c, uint32_t tag, int64_t sent_at,
    const struct reply *reply, const char *subscribe_error)
{
	struct server *v = arg;
	struct answer answer = { .verdict = VERDICT_ASK_AGAIN };

	if (!v->accepting || tag < v->first_tag)
		return;
	if (v->uses_discovery &&
	    server_handle_redirect_or_readonly(v, c, reply))
		return;
	/* The old connection works after all, and the new one is not ready yet.  So go back to
	   the old one. */
	if (c == v->slow && v->current != NULL && !v->login_answered) {
		conn_close(v->current);
		v->current = v->slow;
		v->slow = NULL;
		v->login_answered = true;
	}
	/* A waiter sends its script together with MULTI and SUBSCRIBE.  If reply is NULL, the
	 * server has refused one of these two.  The answer stays VERDICT_ASK_AGAIN, so that the
	 * owner sends the script again without them. */
	if (reply != NULL)
		answer_read(&v->locks[v->count - v->answers_due], v->op, reply,
		    &answer);
	answer.op = v->op;
	answer.host = v->target->host;
	answer.sent_at = sent_at;
	answer.subscribe_error = subscribe_error;
	deliver_answer(v, &answer);
}

static void
server_on_local_answer(void *arg, struct answer *answer)
{
	struct server *v = arg;

	if (v->accepting)
		deliver_answer(v, answer);
	else
		answer_free_status_and_names(answer);
}

/* The file of a local lock has changed, so the lock may be free.  Pass an empty message to the
 * owner: if that is a waiter, it then asks for the lock again. */
static void
server_on_local_change(void *arg)
{
	struct server *v = arg;

	if (v->handlers->message != NULL)
		v->handlers->message(v->arg, "", 0);
}

static void
server_on_message(void *arg, struct conn *c, const char *text, size_t len)
{
	struct server *v = arg;

	if (c == v->current && v->handlers->message != NULL)
		v->handlers->message(v->arg, text, len);
}

static void
server_on_login(void *arg, struct conn *c, const struct fault *fault)
{
	struct server *v = arg;

	if (c != v->current)
		return;
	v->login_answered = v->was_reached = true;
	if (fault != NULL) {
		v->accepting = false;
		server_report_failure(v, SERVER_LOGIN, fault);
	} else if (v->asking && !v->limit_covers_connect)
		loop_timer_set(v->loop, &v->timer,
		    system_now_plus(v->limit_ms));
}

/* Returns advice to append to the error message if the server was never reached, or "". */
static const char *
get_hint_for_failure(const struct server *v, const struct fault *fault,
    bool request_was_sent)
{
	if (v->was_reached || fault->code == FAULT_SYSTEM || v->endpoint->tls ||
	    v->uses_discovery)
		return "";
	if (!request_was_sent)
		return v->endpoint->is_default ?
		    " (set RLOCK_URL to the URL of your server, or use -u local:)" :
		    " (is the server running, and is the URL correct?)";
	return v->endpoint->kind == ENDPOINT_TCP ?
	    " (if it expects TLS, use rediss://)" :
	    "";
}

static void
server_on_conn_failed(void *arg, struct conn *c, const struct fault *fault)
{
	struct server *v = arg;
	bool sent = conn_has_sent_anything(c);
	struct fault copy;

	conn_close(c);
	if (c == v->slow) {
		v->slow = NULL;
		return;
	}
	v->current = NULL;
	fault_set(&copy, fault->code, 0, "%s: %s%s", v->endpoint->display_name,
	    fault->text, get_hint_for_failure(v, fault, sent));
	server_report_failure(v, sent ? SERVER_BROKEN : SERVER_NOT_CONNECTED,
	    &copy);
}

static void
cancel_discovery(struct server *v)
{
	if (v->discovery != NULL)
		discovery_cancel(v->discovery);
	v->discovery = NULL;
}

/* Report that the question got no answer in time, or could not be sent at all (start_failed). */
static void
server_on_timeout(void *arg)
{
	struct server *v = arg;
	bool sent = server_has_sent_anything(v);
	struct fault fault;

	if (v->start_failed) {
		v->start_failed = false;
		server_report_failure(v, SERVER_NOT_CONNECTED, &v->start_fault);
		return;
	}
	/* The next question goes out on a new connection.  Keep the old connection open, since a
	 * late answer still counts. */
	fault_set(&fault, FAULT_UNAVAILABLE, 0, "%s: %s",
	    v->endpoint->display_name, server_timeout_reason(v));
	cancel_discovery(v);
	conn_close(v->slow);
	v->slow = v->current;
	v->current = NULL;
	server_report_failure(v, sent ? SERVER_TIMEOUT : SERVER_NOT_CONNECTED,
	    &fault);
}

const char *
server_timeout_reason(const struct server *v)
{
	if (v->discovery != NULL)
		return v->endpoint->kind == ENDPOINT_CLUSTER ?
		    "no node answered in time" :
		    "no Sentinel answered in time";
	return conn_timeout_reason(v->current);
}

bool
server_answered_last_login(const struct server *v)
{
	return v->login_answered;
}

/* Has rlock sent anything on the current connection?  For a local lock, this is always true. */
bool
server_has_sent_anything(const struct server *v)
{
	return v->local != NULL ||
	    (v->current != NULL && conn_has_sent_anything(v->current));
}

static const struct conn_handlers handlers = { .answer = server_on_answer,
	.message = server_on_message,
	.login = server_on_login,
	.failed = server_on_conn_failed };
static const struct local_server_handlers local_server_handlers = {
	.answer = server_on_local_answer, .change = server_on_local_change
};

struct server *
server_new(struct loop *loop, const struct config *cfg,
    const struct endpoint *endpoint, const char *conn_name, struct fault *fault)
{
	struct server *v = calloc(1, sizeof(*v));

	if (v == NULL || (v->conn_name = strdup(conn_name)) == NULL) {
		fault_set_no_memory(fault);
		free(v);
		return NULL;
	}
	v->loop = loop;
	v->cfg = cfg;
	v->endpoint = endpoint;
	v->uses_discovery = endpoint->kind == ENDPOINT_SENTINEL ||
	    endpoint->kind == ENDPOINT_CLUSTER;
	v->target = v->uses_discovery ? NULL : endpoint;
	v->first_tag = 1;
	loop_timer_init(&v->timer, server_on_timeout, v);
	if (!endpoint_is_serverless(endpoint))
		return v;
	v->local =
	    local_server_new(loop, endpoint, &local_server_handlers, v, fault);
	v->login_answered = true;
	if (v->local != NULL)
		return v;
	server_free(v);
	return NULL;
}

void
server_free(struct server *v)
{
	if (v == NULL)
		return;
	server_disconnect(v);
	if (v->local != NULL)
		local_server_free(v->local);
	free(v->conn_name);
	if (v->uses_discovery)
		discovery_forget_hosts(&v->more_hosts);
	free(v->found.host);
	free(v);
}

void
server_cancel_question(struct server *v)
{
	v->asking = v->accepting = false;
	loop_timer_clear(v->loop, &v->timer);
	if (v->local != NULL)
		local_server_cancel_question(v->local);
}

/* Return the descriptor of a local lock's file, or -1 if the lock is on a server. */
int
server_get_lock_file_fd(const struct server *v)
{
	return v->local != NULL ? local_server_get_lock_file_fd(v->local) : -1;
}

/* Pass all answers and failures to these handlers from now on.  The current question is canceled,
 * so that the new owner does not get its answer. */
void
server_set_handlers(struct server *v, const struct server_handlers *owner,
    void *arg)
{
	server_cancel_question(v);
	v->handlers = owner;
	v->arg = arg;
}

/* Start to connect and log in, without waiting.  Returns 0, or -1 and v->start_fault. */
int
server_connect(struct server *v)
{
	const struct conn_plan plan = { .endpoint = v->target,
		.tls = v->endpoint->tls ? &v->cfg->tls : NULL,
		.known = &v->known,
		.name = v->conn_name,
		.must_be_primary = v->endpoint->kind == ENDPOINT_SENTINEL };

	v->login_answered = false;
	v->current = conn_open(v->loop, &plan, &handlers, v, &v->start_fault);
	return v->current == NULL ? -1 : 0;
}

int
server_send_question(struct server *v)
{
	struct request request;
	size_t i;

	for (i = 0; i < v->count; i++) {
		request_fill(&v->locks[i], v->op, &request);
		if (conn_send(v->current, &request, v->tag) == -1)
			break;
	}
	if (i == v->count)
		return 0;
	conn_close(v->current);
	v->current = NULL;
	return fault_set_no_memory(&v->start_fault);
}

/* Send the question, now or as soon as there is a connection.  Returns 0, or -1 and
 * v->start_fault. */
static int
connect_if_needed_and_send(struct server *v)
{
	if (v->local != NULL) {
		local_server_ask(v->local, v->locks, v->count, v->op);
		return 0;
	}
	if (v->current != NULL)
		return server_send_question(v);
	if (!v->uses_discovery)
		return server_connect(v) == -1 ? -1 : server_send_question(v);
	return server_discover_and_send(v);
}

static void
start_question(struct server *v, struct lock *locks, size_t count,
    enum lock_op op, int64_t limit_ms, bool limit_covers_connect)
{
	int64_t limit;

	v->tag++;
	v->locks = locks;
	v->op = op;
	v->limit_ms = limit_ms;
	v->limit_covers_connect = limit_covers_connect;
	v->answers_due = v->count = count;
	v->redirects = 0;
	v->asking = v->accepting = true;
	v->start_failed = connect_if_needed_and_send(v) == -1;
	limit =
	    limit_covers_connect || (v->current != NULL && v->login_answered) ?
	    limit_ms :
	    v->cfg->connect_timeout_ms;
	/* Let the timer report the failure: the caller does not expect that its handler is
	   called before this function returns. */
	if (v->start_failed)
		limit = 0;
	loop_timer_set(v->loop, &v->timer, system_now_plus(limit));
}

/* Ask the server to do op with this lock.  The owner's handlers get the result later.  The server
 * has limit_ms to answer, counted from now if limit_covers_connect is set or rlock is already
 * logged in, and otherwise from the login. */
void
server_ask(struct server *v, struct lock *lock, enum lock_op op,
    int64_t limit_ms, bool limit_covers_connect)
{
	if (op != v->op || !v->accepting)
		v->first_tag = v->tag + 1;
	start_question(v, lock, 1, op, limit_ms, limit_covers_connect);
}

/* Ask the server to do op with each of these locks.  The owner gets one answer for each lock. */
void
server_ask_about_locks(struct server *v, struct lock *locks, size_t count,
    enum lock_op op, int64_t limit_ms)
{
	v->first_tag = v->tag + 1;
	start_question(v, locks, count, op, limit_ms, false);
}

void
server_disconnect(struct server *v)
{
	cancel_discovery(v);
	conn_close(v->slow);
	conn_close(v->current);
	v->slow = v->current = NULL;
	server_cancel_question(v);
}

/* Send op on each connection on which anything was sent, so that the server carries it out after
 * any request that is still under way.  The tag is 0, so the answer is ignored. */
static void
send_after_earlier_requests(struct server *v, const struct lock *lock,
    enum lock_op op)
{
	struct conn *conns[] = { v->slow, v->current };
	struct request request;
	size_t i;

	request_fill(lock, op, &request);
	for (i = 0; i < sizeof(conns) / sizeof(conns[0]); i++)
		if (conns[i] != NULL && conn_has_sent_anything(conns[i]))
			(void)conn_send(conns[i], &request, 0);
}

/* An unanswered request may still acquire the lock, so send the fast release script after it. */
void
server_release_fast_if_unanswered(struct server *v, const struct lock *lock)
{
	if (v->asking || v->slow != NULL)
		send_after_earlier_requests(v, lock, LOCK_RELEASE_FAST);
}

/* Send a release after the earlier requests, and disconnect without waiting for the answer. */
void
server_release_and_disconnect(struct server *v, const struct lock *lock)
{
	if (v->local != NULL)
		local_server_release_now(v->local, lock);
	send_after_earlier_requests(v, lock, LOCK_RELEASE);
	server_disconnect(v);
}
