/* SPDX-License-Identifier: MIT */
/*
 * on_unreachable: does what --on-unreachable says if no server could be reached.  To run the
 * command anyway, it starts a second run with other settings, in which there is no server.
 */
#include "run/on_unreachable.h"

#include "util/system.h"
#include "output/messages.h"
#include "run/front_main.h"

/* Copies the settings for the second run: a local lock, or no lock, replaces the servers. */
int
on_unreachable_copy_config(const struct config *cfg, struct config *copy,
    struct fault *fault)
{
	*copy = *cfg;
	copy->replicas = 0;
	copy->server_count = 1;
	copy->every_ms = copy->overdue_after_ms = copy->history = 0;
	if (endpoint_parse("local:", &copy->endpoint, fault) == -1)
		return -1;
	if (cfg->on_unreachable == UNREACHABLE_RUN)
		copy->endpoint.kind = ENDPOINT_NONE;
	return 0;
}

/* Has the run failed because the server could not be reached, or said that it cannot work at the
 * moment?  The answer is no if the run got a lock earlier, or was told who holds it (o->holder). */
static bool
no_server_was_available(const struct config *cfg, const struct outcome *o)
{
	return o->kind == OUTCOME_ERROR && o->fault.code == FAULT_UNAVAILABLE &&
	    !o->any_acquired && o->holder[0] == '\0' &&
	    !endpoint_is_serverless(&cfg->endpoint);
}

/* If the run has failed because no server could be reached, skip the command, run it without any
 * lock, or run it under a lock that is only for this host.  *o is the outcome of the run. */
void
on_unreachable_skip_or_run(const struct config *cfg,
    const struct command_start *start, struct outcome *o)
{
	int64_t waited_ms = o->wait_ms;
	struct fault reason = o->fault;
	struct config copy;

	if (!no_server_was_available(cfg, o))
		return;
	/* Restore the signal mask that rlock started with.  If SIGTERM, for example, has arrived
	 * since the worker ended, it ends rlock here, before the command starts. */
	system_change_signal_mask(SIG_SETMASK, &start->mask, NULL);
	message_unreachable_action(&cfg->log, &reason, cfg->on_unreachable);
	if (cfg->on_unreachable == UNREACHABLE_SKIP) {
		o->kind = OUTCOME_SKIPPED;
		o->without_server = true;
	} else if (on_unreachable_copy_config(cfg, &copy, &o->fault) == 0) {
		front_fork_and_guard_worker(&copy, start, o);
		endpoint_free(&copy.endpoint);
		o->wait_ms += waited_ms;
	}
	if (o->without_server || o->kind == OUTCOME_RAN)
		o->fault = reason;
}
