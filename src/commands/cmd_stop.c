/* SPDX-License-Identifier: MIT */
/*
 * cmd_stop: --stop asks the holders of a lock to stop their commands, and waits
 * until they have released it.  It first reads who the holders are, and each
 * request names one of them.  So a request may be repeated, and never reaches a
 * waiter that has taken over.
 */
#include "commands/commands.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/log.h"
#include "util/system.h"
#include "output/holder_text.h"
#include "output/messages.h"
#include "redis/majority.h"
#include "commands/nudge.h"
#include "commands/query.h"

#define NOBODY_HELD_IT 1
#define POLL_MAX_MS 500
/* A failover may lose the request, so it is repeated after this time. */
#define REPEAT_MS 5000
/* A request outlasts the lease by this time, since a waiter that was just
 * granted the lock does not have its full lease yet. */
#define REQUEST_EXTRA_MS (10 * 60 * 1000)

struct stopping {
	const struct config *cfg;
	struct outcome *outcome;
	struct query query;
	char who[JOB_STOPPER_MAX];
	struct lock_status asked; /* the holders to ask that have not ended */
	bool has_others;	  /* there were holders that cannot be asked */
	bool is_only_min_hold;
};

static void
say_about(const struct stopping *s, enum log_level level, const char *token,
    const char *what)
{
	char who[400];

	holder_text_describe(token, strlen(token), who, sizeof(who));
	log_say(&s->cfg->log, level, "%s %s", who, what);
}

static int
note_holders(void *arg, const struct answer *answer)
{
	const struct lock_status *status = &answer->status;
	struct stopping *s = arg;
	const char *token;
	size_t i;

	if (status->mode == LOCK_STATUS_FOREIGN && status->holder_count == 0)
		return fault_set(&s->outcome->fault, FAULT_UNFIT, 0,
		    "the key on the server is not a lock (Redis type: %s)",
		    status->type);
	s->is_only_min_hold = lock_status_is_only_min_hold(status);
	for (i = 0; i < status->holder_count; i++) {
		token = status->holders[i].token;
		if (token_is_placeholder(token, strlen(token)))
			continue;
		if (!token_can_stop(token)) {
			s->has_others = true;
			say_about(s, LOG_LEVEL_NORMAL, token,
			    token_is_valid(token, strlen(token)) ?
				"cannot be asked to stop: it is an older version of rlock, or has used --acquire" :
				"cannot be asked to stop: it is not rlock");
		} else if (lock_status_add_holder(&s->asked, token,
			       status->holders[i].left_ms, -1) == -1)
			return fault_set_no_memory(&s->outcome->fault);
	}
	return 0;
}

static int
drop_ended_holders(void *arg, const struct answer *answer)
{
	struct stopping *s = arg;
	struct lock_status_holder *h = s->asked.holders;
	size_t i, left = 0;

	for (i = 0; i < s->asked.holder_count; i++)
		if (lock_status_has_holder(&answer->status, h[i].token))
			memmove(&h[left++], &h[i], sizeof(*h));
		else
			say_about(s, LOG_LEVEL_NORMAL, h[i].token,
			    "no longer holds the lock");
	s->asked.holder_count = left;
	return 0;
}

static int
ask_for_status(struct stopping *s, query_fn fn)
{
	const struct question question = { .op = LOCK_STATUS,
		.lock = &s->query.client.lock };

	return query_ask(&s->query, &question, fn, s);
}

static int
ask_on_server(struct stopping *s, int server, bool nudges)
{
	const struct lock_status_holder *h,
	    *first = s->asked.holders, *end = first + s->asked.holder_count;
	struct query q;
	struct stop_args args = { .who = s->who };
	const struct question question = { LOCK_STOP, &q.client.lock,
		.stop = &args };
	char *clients = NULL;
	int status = query_open(&q, s->cfg, config_get_server(s->cfg, server),
	    s->outcome);

	for (h = first; status == 0 && h < end; h++) {
		args.holder = h->token;
		args.keep_ms = MAX(h->left_ms, 0) + REQUEST_EXTRA_MS;
		status = query_ask(&q, &question, NULL, NULL);
	}
	for (h = first; status == 0 && nudges && h < end; h++)
		say_about(s, LOG_LEVEL_VERBOSE, h->token,
		    nudge_holder(&q, h->token, &clients) ?
			"was asked to stop, and has been notified" :
			"was asked to stop, and will notice at the next renewal");
	free(clients);
	query_close(&q);
	return status;
}

/* A renewal hears from a majority of the servers, so a majority has to have the
 * request. */
static int
ask_holders(struct stopping *s, bool nudges)
{
	struct outcome *o = s->outcome;
	struct fault last_error = { .code = FAULT_NONE };
	int i, answered = 0;

	for (i = 0; i < s->cfg->server_count && o->signal == 0; i++)
		if (ask_on_server(s, i, nudges) == 0)
			answered++;
		else
			last_error = o->fault;
	o->fault = last_error;
	return o->signal == 0 &&
		answered >= majority_size(s->cfg->server_count) ?
	    0 :
	    -1;
}

static int
wait_for_holders(struct stopping *s, int64_t deadline)
{
	int64_t pause_ms = 10, repeat_at = system_now_plus(REPEAT_MS);

	while (ask_for_status(s, drop_ended_holders) == 0) {
		if (s->asked.holder_count == 0 || system_now() >= deadline)
			return 0;
		if (system_now() >= repeat_at) {
			if (ask_holders(s, false) == -1)
				break;
			repeat_at = system_now_plus(REPEAT_MS);
		}
		query_pause(&s->query,
		    MIN(deadline, system_now_plus(pause_ms)));
		pause_ms = MIN(2 * pause_ms, POLL_MAX_MS);
	}
	return fault_prefix(&s->outcome->fault,
	    "the holders were asked to stop, but rlock cannot tell whether they have");
}

static int
stop_holders(struct stopping *s)
{
	struct outcome *o = s->outcome;
	int64_t deadline = s->cfg->wait_ms == CONFIG_FOREVER ?
	    TIME_NEVER :
	    system_now_plus(s->cfg->wait_ms);
	size_t i;

	if (ask_for_status(s, note_holders) == -1)
		return -1;
	if (s->asked.holder_count == 0 && !s->has_others) {
		o->status = NOBODY_HELD_IT;
		if (s->is_only_min_hold)
			log_say(&s->cfg->log, LOG_LEVEL_NORMAL,
			    "nothing to stop: no command is running, and the lock is only kept by --min-hold");
		else
			message_not_held(&s->cfg->log, &o->fault, "");
	}
	if (s->asked.holder_count > 0 &&
	    (ask_holders(s, true) == -1 || wait_for_holders(s, deadline) == -1))
		return -1;
	for (i = 0; i < s->asked.holder_count; i++)
		say_about(s, LOG_LEVEL_NORMAL, s->asked.holders[i].token,
		    "was asked to stop, but has not ended yet");
	o->kind = s->asked.holder_count > 0 ? OUTCOME_BUSY : OUTCOME_RAN;
	if (s->has_others)
		o->status = exit_status_of_fault(FAULT_UNFIT);
	return 0;
}

int
cmd_stop(const struct config *cfg, struct outcome *o)
{
	struct stopping s = { .cfg = cfg, .outcome = o };
	const struct token_holder *self = &s.query.client.self;
	int status = query_open(&s.query, cfg, NULL, o);

	snprintf(s.who, sizeof(s.who), "%s@%s:%ld", self->user, self->host,
	    self->pid);
	if (status == 0)
		status = stop_holders(&s);
	lock_status_destroy(&s.asked);
	query_close(&s.query);
	return status;
}
