/* SPDX-License-Identifier: MIT */
#include "doctor/probe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/system.h"
#include "util/holder_token.h"
#include "doctor/server_info.h"
#include "commands/query.h"
#include "doctor/probe_parts.h"

#define SLOWLOG_ENTRIES "128" /* how many entries of the slow log to read */

/* Sends the Redis command in `words`, a list that ends in NULL, and waits.  fn gets the answer,
 * even if it is an error.  Returns 0, or -1 if there is no answer or fn fails. */
int
probe_ask_server(struct probe *x, const char *const *words, query_fn fn,
    void *arg, struct fault *fault)
{
	struct client *c = &x->client;

	c->lock.words = words;
	return query_run(c->loop, &x->cfg, c->quorum, &c->lock,
	    LOCK_REDIS_COMMAND, fn, arg, x->signal, fault);
}

/* --- facts ---------------------------------------------------------------- */

static int
probe_on_server_time(void *arg, const struct answer *answer,
    struct fault *fault)
{
	const struct reply *reply = answer->reply;
	struct facts *f = arg;
	int64_t s = reply_int(reply_at(reply, 0), -1);
	int64_t us = reply_int(reply_at(reply, 1), -1);

	(void)fault;
	f->has_clock = s >= 0 && us >= 0 && s < INT64_MAX / 2000;
	if (f->has_clock)
		f->clock_ahead_ms = s * 1000 + us / 1000 - system_wall_ms();
	return 0;
}

/* Measures how far the server's clock is ahead, and how long a request takes.  TIME is sent twice,
 * and only the second request is timed, since the first may also have to connect. */
static int
probe_clock_and_round_trip(struct probe *x, struct fault *fault)
{
	static const char *const words[] = { "TIME", NULL };
	int64_t before;

	if (probe_ask_server(x, words, probe_on_server_time, &x->facts,
		fault) == -1)
		return -1;
	before = system_now_us();
	if (probe_ask_server(x, words, probe_on_server_time, &x->facts,
		fault) == -1)
		return -1;
	x->facts.round_trip_us = system_now_us() - before;
	return 0;
}

/* Sets *arg to a copy of the answer, which the caller has to free.  If the answer is not a string,
 * for example because the server has refused the command, *arg stays NULL. */
static int
probe_on_info_text(void *arg, const struct answer *answer, struct fault *fault)
{
	char **copy = arg;
	size_t len;
	const char *text = reply_text(answer->reply, &len);

	(void)fault;
	if (text != NULL)
		*copy = strndup(text, len);
	return 0;
}

static int
probe_on_setting(void *arg, const struct answer *answer, struct fault *fault)
{
	const struct reply *reply = answer->reply;
	struct probe *x = arg;
	char *out = x->facts.setting[x->setting];
	size_t len;
	const char *text = reply_text(reply_at(reply, 1), &len);

	(void)fault;
	x->facts.has_setting[x->setting] = text != NULL;
	if (text != NULL)
		snprintf(out, sizeof(x->facts.setting[0]), "%.*s", (int)len,
		    text);
	return 0;
}

static int
probe_settings(struct probe *x, struct fault *fault)
{
	static const char *const names[FACTS_SETTINGS] = { [FACTS_SAVE] =
							       "save",
		[FACTS_APPENDFSYNC] = "appendfsync",
		[FACTS_MIN_REPLICAS] = "min-replicas-to-write",
		/* Since Redis 7.0 this setting is called busy-reply-threshold,
		 * but the server still accepts the old name. */
		[FACTS_BUSY] = "lua-time-limit" };
	const char *words[] = { "CONFIG", "GET", NULL, NULL };
	int status = 0;

	for (x->setting = 0; status == 0 && x->setting < FACTS_SETTINGS;
	     x->setting++) {
		words[2] = names[x->setting];
		status = probe_ask_server(x, words, probe_on_setting, x, fault);
	}
	return status;
}

/* Is this entry of the slow log about a script of rlock?  An entry is {id, time, microseconds,
 * {command, argument...}, ...}.  The scripts are recognized by an argument that contains a
 * token, or the key of a queue. */
static bool
is_script_of_rlock(const struct reply *entry)
{
	const struct reply *words = reply_at(entry, 3);
	const char *text;
	size_t i, len;

	for (i = 0; i < reply_count(words); i++) {
		text = reply_text(reply_at(words, i), &len);
		if (text != NULL &&
		    (memmem(text, len, TOKEN_PREFIX, strlen(TOKEN_PREFIX)) !=
			    NULL ||
			memmem(text, len, "rlock:queue", 11) != NULL))
			return true;
	}
	return false;
}

static int
probe_on_slowlog(void *arg, const struct answer *answer, struct fault *fault)
{
	const struct reply *reply = answer->reply;
	struct facts *f = arg;
	int64_t us;
	size_t i;

	(void)fault;
	f->has_slowlog = reply_is_array(reply);
	for (i = 0; i < reply_count(reply); i++) {
		if (!is_script_of_rlock(reply_at(reply, i)))
			continue;
		f->slow_scripts++;
		us = reply_int(reply_at(reply_at(reply, i), 2), 0);
		if (us > f->slowest_us)
			f->slowest_us = us;
	}
	return 0;
}

static int
collect_all_facts(struct probe *x, struct fault *fault)
{
	static const char *const cluster[] = { "CLUSTER", "INFO", NULL };
	static const char *const info[] = { "INFO", NULL };
	static const char *const slow[] = { "SLOWLOG", "GET", SLOWLOG_ENTRIES,
		NULL };

	if (x->facts.in_cluster &&
	    probe_ask_server(x, cluster, probe_on_info_text, &x->cluster,
		fault) == -1)
		return -1;
	if (probe_clock_and_round_trip(x, fault) == -1 ||
	    probe_ask_server(x, info, probe_on_info_text, &x->info, fault) ==
		-1 ||
	    probe_settings(x, fault) == -1 ||
	    probe_ask_server(x, slow, probe_on_slowlog, &x->facts, fault) == -1)
		return -1;
	x->facts.cluster = x->cluster;
	x->facts.info = x->info;
	return probe_permissions(x, fault);
}

/* -------------------------------------------------------------------------- */

/*
 * Opens the client for a lock with a random name, which nobody can be using.  To
 * find out the permissions of the user, rlock will call DEL and other commands on
 * the keys of this lock.
 */
static int
init_client_for_unused_lock(struct probe *x, struct fault *fault)
{
	struct token_holder self;
	char token[TOKEN_MAX];

	token_holder_init(&self, NULL);
	if (token_make(&self, "", token) == -1)
		return fault_set(fault, FAULT_SYSTEM, 0,
		    "cannot get random numbers from the system");
	snprintf(x->key, sizeof(x->key), "doctor:%.32s",
	    token + strlen(TOKEN_PREFIX));
	x->cfg.key = x->key;
	if (client_init(&x->client, &x->cfg, NULL, NULL, fault) == -1)
		return -1;
	memcpy(x->client.lock.token, token, sizeof(token));
	return 0;
}

/* Runs the checks of --doctor on the server in cfg and on its Sentinels, and adds the results to
 * out.  `several` says that the server is one of several that vote.  run_id is set to the server's
 * unique ID, or to "".  Returns 0, or -1 if the server could not be checked. */
int
probe_server(const struct config *cfg, bool several, struct findings *out,
    char run_id[PROBE_RUN_ID_MAX], int *signal, struct fault *fault)
{
	const struct endpoint *ep = &cfg->endpoint;
	struct probe x = { .cfg = *cfg, .signal = signal };
	int status;

	run_id[0] = '\0';
	x.facts.url = ep->display_name;
	x.facts.user = ep->user != NULL ? ep->user : "default";
	x.facts.tls = ep->tls;
	x.facts.certificate_checked = cfg->tls.insecure == 0;
	x.facts.by_sentinels = ep->kind == ENDPOINT_SENTINEL;
	x.facts.in_cluster = ep->kind == ENDPOINT_CLUSTER;
	x.facts.replicas_wanted = cfg->replicas;
	x.facts.one_of_several = several;
	status = init_client_for_unused_lock(&x, fault);
	if (status == 0)
		status = collect_all_facts(&x, fault);
	client_destroy(&x.client);
	if (status == 0) {
		check_server(&x.facts, out);
		server_info_text(x.info, "run_id", run_id, PROBE_RUN_ID_MAX);
	} else if (*signal == 0)
		findings_add(out, FINDING_FAIL, "reached", "%s", fault->text);
	free(x.info);
	free(x.cluster);
	if (x.facts.by_sentinels && *signal == 0)
		probe_sentinels(cfg, out, signal);
	return status;
}
