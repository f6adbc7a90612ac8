/* SPDX-License-Identifier: MIT */
#include "commands/query.h"

#include "util/system.h"
#include "util/signals.h"
#include "lock/backoff.h"

struct query {
	struct loop *loop;
	const struct config *cfg;
	struct quorum *quorum;
	struct lock *next_lock; /* the first lock without an answer */
	size_t unanswered;	/* how many locks have no answer yet */
	enum lock_op op;
	query_fn fn;
	void *arg;
	struct fault *fault;
	struct loop_timer retry_timer;
	int64_t deadline; /* when to stop repeating a failed request */
	int64_t failures;
	int signal;
	int status;
};

static void
end_query(struct query *q, int status)
{
	q->status = status;
	loop_timer_clear(q->loop, &q->retry_timer);
	quorum_cancel_question(q->quorum);
	loop_stop(q->loop);
}

static void
ask_about_unanswered_locks(void *arg)
{
	struct query *q = arg;

	quorum_ask_about_locks(q->quorum, q->next_lock, q->unanswered, q->op,
	    q->cfg->command_timeout_ms);
}

static void
retry_later_or_give_up(struct query *q)
{
	int64_t at = system_now_plus(backoff_connect_pause_ms(++q->failures));

	if (at >= q->deadline)
		end_query(q, -1);
	else
		loop_timer_set(q->loop, &q->retry_timer, at);
}

static void
advance_to_next_lock_or_finish(struct query *q)
{
	q->next_lock++;
	q->failures = 0;
	q->deadline = system_now_plus(q->cfg->connect_timeout_ms);
	if (--q->unanswered == 0)
		end_query(q, 0);
}

static void
query_on_answer(void *arg, const struct answer *answer)
{
	struct query *q = arg;
	/* LOCK_REDIS_COMMAND sends a command of the caller's choice.  If the server answers with an
	 * error, the query has not failed: q->fn gets that answer, too. */
	bool failed = answer->verdict == VERDICT_ERROR &&
	    answer->op != LOCK_REDIS_COMMAND;

	if (failed)
		*q->fault = answer->fault;
	if (!failed && q->fn(q->arg, answer, q->fault) == 0)
		advance_to_next_lock_or_finish(q);
	else if (failed && answer->fault.code == FAULT_UNAVAILABLE) {
		/* The requests for the remaining locks will be sent again, too.  Disconnect, so
		 * that rlock does not receive two answers for any of them. */
		if (q->unanswered > 1)
			quorum_disconnect(q->quorum);
		retry_later_or_give_up(q);
	} else
		end_query(q, -1);
}

static void
query_on_failed(void *arg, enum server_failure why, const struct fault *fault)
{
	struct query *q = arg;

	*q->fault = *fault;
	quorum_disconnect(q->quorum);
	if ((why == SERVER_LOGIN && fault->code != FAULT_UNAVAILABLE) ||
	    (why == SERVER_NOT_CONNECTED &&
		(fault->code == FAULT_REFUSED || fault->code == FAULT_UNFIT)))
		end_query(q, -1);
	else if (q->op == LOCK_BREAK &&
	    (why == SERVER_BROKEN || why == SERVER_TIMEOUT)) {
		/* The server may have carried out --break, and the lock may have a new holder.  Do
		 * not try again: that would take the lock from this holder, too. */
		fault_prefix(q->fault,
		    "cannot tell whether the lock was broken (check with --status)");
		end_query(q, -1);
	} else
		retry_later_or_give_up(q);
}

static void
query_on_signal(void *arg, const struct signalfd_siginfo *info)
{
	struct query *q = arg;

	if (signal_effect_on_self((int)info->ssi_signo) != SIGNAL_TERMINATES)
		return;
	q->signal = (int)info->ssi_signo;
	fault_set(q->fault, FAULT_NONE, 0, "interrupted");
	end_query(q, -1);
}

/* Send the request `op` for this lock, wait for the answer, and pass it to fn.  Returns 0, or -1
 * and a fault.  *signal is set to the signal that has interrupted the wait, or to 0. */
int
query_run(struct loop *loop, const struct config *cfg, struct quorum *quorum,
    struct lock *lock, enum lock_op op, query_fn fn, void *arg, int *signal,
    struct fault *fault)
{
	return query_run_each(loop, cfg, quorum, lock, 1, op, fn, arg, signal,
	    fault);
}

/* Send the request `op` for all these locks at once, wait for the answers, and pass each to fn.
 * If the server is unreachable, try again for up to --connect-timeout. */
int
query_run_each(struct loop *loop, const struct config *cfg,
    struct quorum *quorum, struct lock *locks, size_t count, enum lock_op op,
    query_fn fn, void *arg, int *signal, struct fault *fault)
{
	static const struct server_handlers handlers = {
		.answer = query_on_answer, .failed = query_on_failed
	};
	struct query q = { .loop = loop,
		.cfg = cfg,
		.quorum = quorum,
		.next_lock = locks,
		.unanswered = count,
		.op = op,
		.fn = fn,
		.arg = arg,
		.fault = fault };

	q.deadline = system_now_plus(cfg->connect_timeout_ms);
	loop_timer_init(&q.retry_timer, ask_about_unanswered_locks, &q);
	loop_set_signal_handler(loop, query_on_signal, &q);
	quorum_set_handlers(quorum, &handlers, &q);
	ask_about_unanswered_locks(&q);
	loop_run(loop);
	*signal = q.signal;
	return q.status;
}
