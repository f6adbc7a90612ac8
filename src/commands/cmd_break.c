/* SPDX-License-Identifier: MIT */
/*
 * cmd_break: releases a lock that somebody else holds.
 */
#include "commands/commands.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/log.h"
#include "protocol/answer.h"
#include "redis/majority.h"
#include "protocol/script.h"
#include "commands/query.h"
#include "output/messages.h"
#include "run/client.h"
#include "output/exit_status.h"
#include "commands/notify_holders.h"
#include "output/holder_text.h"
#include "protocol/server_error.h"

#define NOBODY_HELD_IT 1 /* the exit status if nobody held the lock */

struct breaking {
	struct client client;
	/* This copy of the options names only one server: the one that is being asked. */
	struct config cfg;
	struct outcome outcome;
	int signal; /* the signal that ends rlock, or 0 */
	struct former_holder *former_holders;
	size_t count;
	int server; /* the index of the server that is being asked */
	int servers_without_lock; /* on how many servers nobody held the lock */
};

/* Add the holders whose lock was broken on this server to b->former_holders.  The reply of
 * break.lua contains their tokens, from index 2 on. */
static int
add_former_holders(struct breaking *b, const struct reply *reply,
    struct fault *fault)
{
	size_t i, len, count = reply_count(reply);
	struct token_fields f;
	struct former_holder *h;
	const char *text;

	if (count < 3)
		return 0; /* the reply contains no token */
	h = realloc(b->former_holders, (b->count + count - 2) * sizeof(*h));
	if (h == NULL)
		return fault_set_no_memory(fault);
	b->former_holders = h;
	for (i = 2; i < count; i++) {
		text = reply_text(reply_at(reply, i), &len);
		if (text == NULL)
			return server_error_set_unexpected(fault);
		h = &b->former_holders[b->count++];
		memset(h, 0, sizeof(*h));
		h->server = b->server;
		snprintf(h->token, sizeof(h->token), "%s", text);
		token_parse(text, len, true, &f);
		if (f.valid && !f.min_hold && f.host[0] != '\0' && f.pid > 0)
			client_format_connection_name(f.host, f.pid,
			    h->connection_name);
	}
	return 0;
}

static int
break_on_answer(void *arg, const struct answer *answer, struct fault *fault)
{
	const struct reply *reply = answer->reply;
	struct breaking *b = arg;
	struct fault not_notified;
	const char *text;
	size_t len;

	switch (reply_int(reply_at(reply, 0), -1)) {
	case VERDICT_OK:
		if (answer_read_notify_error(reply_at(reply, 1), &not_notified))
			message_waiter_not_notified(&not_notified);
		return add_former_holders(b, reply, fault);
	case VERDICT_FREE:
		b->servers_without_lock++;
		return 0;
	case REFUSAL_WRONG_TYPE:
		text = reply_text(reply_at(reply, 1), &len);
		return fault_set(fault, FAULT_UNFIT, 0,
		    "the key %s on the server is not a lock, and was not touched",
		    text == NULL ? "" : text);
	}
	return server_error_set_unexpected(fault);
}

static int
break_lock_on_server(struct breaking *b)
{
	struct client *c = &b->client;

	return query_run(c->loop, &b->cfg, c->quorum, &c->lock, LOCK_BREAK,
	    break_on_answer, b, &b->signal, &b->outcome.fault);
}

static int
notify_holders_on_server(struct breaking *b)
{
	notify_holders(&b->client, &b->cfg, b->former_holders, b->count,
	    b->server, &b->signal);
	return 0;
}

/* For each server in turn, set up b->client to talk to that server alone, and call fn.  Returns for
 * how many servers fn has succeeded. */
static int
for_each_server(struct breaking *b, const struct config *cfg,
    int (*fn)(struct breaking *))
{
	int done = 0, status;

	b->cfg = *cfg;
	b->cfg.server_count = 1;
	for (b->server = 0; b->server < cfg->server_count && b->signal == 0;
	     b->server++) {
		b->cfg.endpoint = *config_get_server(cfg, b->server);
		status = client_init(&b->client, &b->cfg, NULL, NULL,
		    &b->outcome.fault);
		if (status == 0)
			status = fn(b);
		client_destroy(&b->client);
		done += status == 0;
		if (status == -1 && b->signal == 0 && cfg->server_count > 1)
			message_server_left_out(b->outcome.fault.text);
	}
	return done;
}

static void
print_former_holder(const struct former_holder *h)
{
	size_t len = strlen(h->token);
	char who[400];

	holder_text_describe(h->token, len, who, sizeof(who));
	if (!token_is_valid(h->token, len))
		log_say(LOG_LEVEL_NORMAL, "lock broken; it was held by %s",
		    who);
	else if (h->notified)
		log_say(LOG_LEVEL_NORMAL,
		    "lock broken; it was held by %s, who has been notified",
		    who);
	else
		log_say(LOG_LEVEL_NORMAL,
		    "lock broken; it was held by %s, who will notice at the next renewal or release",
		    who);
}

/* Print one line for each former holder, even if it held the lock on several servers.  A holder
 * counts as notified if rlock could notify it through at least one server. */
static void
print_former_holders(struct breaking *b)
{
	struct former_holder *h = b->former_holders, *end = h + b->count,
			     *other;

	for (; h < end; h++) {
		if (h->printed)
			continue;
		for (other = h + 1; other < end; other++)
			if (strcmp(h->token, other->token) == 0) {
				h->notified = h->notified || other->notified;
				other->printed = true;
			}
		print_former_holder(h);
	}
}

/*
 * Break the lock on all servers, of which a majority has to answer.  Notify the holder only after
 * that, because a notified holder renews at once.  If it were notified earlier, it could renew on
 * the servers that have not been asked yet, and then acquire the lock again on those where it is
 * already broken.
 */
static int
break_lock_and_report(struct breaking *b, const struct config *cfg)
{
	int done = for_each_server(b, cfg, break_lock_on_server);

	if (b->count > 0 && b->signal == 0)
		(void)for_each_server(b, cfg, notify_holders_on_server);
	print_former_holders(b);
	if (done < majority_size(cfg->server_count))
		return -1;
	if (b->servers_without_lock == done) {
		b->outcome.status = NOBODY_HELD_IT;
		message_not_held(&b->outcome.fault, "");
	}
	return 0;
}

struct ending
cmd_break(const struct config *cfg)
{
	struct breaking state = { 0 }, *b = &state;
	struct ending ending = { .status = 0 };
	struct outcome *o = &b->outcome;
	int status;

	exit_status_init_outcome(o);
	status = break_lock_and_report(b, cfg);
	if (b->signal != 0) {
		o->kind = OUTCOME_INTERRUPTED;
		o->signal = ending.signal = b->signal;
	} else if (status == 0)
		o->kind = OUTCOME_RAN;
	else
		log_say(LOG_LEVEL_NORMAL, "%s", o->fault.text);
	ending.status = exit_status_of_outcome(o, cfg);
	free(b->former_holders);
	return ending;
}
