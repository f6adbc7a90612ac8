/* SPDX-License-Identifier: MIT */
/*
 * run: the first half of this file is for the worker, which waits for the lock, runs the
 * command, and releases the lock.  It passes each event on to run/locks or run/worker.  The
 * second half is for the front, which starts the worker, guards it, and reports the outcome.
 */
#include "run/run.h"

#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "util/system.h"
#include "util/signals.h"
#include "protocol/lease_times.h"
#include "output/messages.h"
#include "output/metrics.h"
#include "output/report_file.h"
#include "run/command_environment.h"
#include "run/locks.h"
#include "run/worker.h"

enum phase {
	PHASE_WAITING, /* run/locks waits for the lock */
	PHASE_HOLDING, /* run/worker runs the command, and then releases the lock */
	/* rlock releases the lock without having started the command, for example because a signal
	   has arrived at the same time as the lock. */
	PHASE_GIVING_UP,
	PHASE_OVER /* the worker is done with the lock, and will exit */
};

struct run {
	const struct config *cfg;
	struct front *front;
	const struct command_start *start;
	struct outcome *outcome;
	enum phase phase;
	struct locks *locks;
	struct command command;
	struct supervise supervise;
};

/* --- the lock -------------------------------------------------------------- */

static void
run_on_lease_event(void *arg, enum lease_event event)
{
	struct run *r = arg;

	if (r->phase == PHASE_HOLDING)
		supervise_handle_lease_event(&r->supervise, event);
}

static void
start_command(struct run *r)
{
	const struct config *cfg = r->cfg;
	const struct lock *lock = locks_lock_of_first_key(r->locks);
	struct run_variables variables = { .key = cfg->key_without_shard,
		.token = cfg->endpoint.kind != ENDPOINT_NONE ? lock->token : "",
		.slot = lock->slot[0] == '-' ? "" : lock->slot,
		.fence = lock->fence_text };
	char shard[16] = "";
	struct command_start start = *r->start;
	char **env;
	int i;

	for (i = 0; (lock = locks_nth_in_name_order(r->locks, i)) != NULL; i++)
		variables.tokens[i] = lock->token;
	if (cfg->shard >= 0)
		snprintf(shard, sizeof(shard), "%d", cfg->shard);
	variables.shard = shard;
	start.argv = cfg->command;
	start.envp = env = environment_new(environ, &variables);
	if (env == NULL) {
		r->outcome->kind = OUTCOME_ERROR;
		fault_set_no_memory(&r->outcome->fault);
		locks_release(r->locks, NULL);
		return;
	}
	r->phase = PHASE_HOLDING;
	/* If the command cannot be started, supervise_start itself releases the lock. */
	supervise_start(&r->supervise, r->locks, &start);
	free(env);
}

static void
run_on_locks_acquired(void *arg)
{
	struct run *r = arg;

	/* Handle the signals that the front has passed on: if one such as SIGTERM has arrived at
	 * the same time as the lock, the command must not start. */
	front_handle_pending_messages(r->front);
	r->phase = PHASE_GIVING_UP;
	if (r->outcome->kind == OUTCOME_INTERRUPTED)
		locks_release(r->locks, NULL);
	else
		start_command(r);
}

static void
run_on_released_or_gave_up(void *arg)
{
	struct run *r = arg;

	r->phase = PHASE_OVER;
	loop_stop(locks_loop(r->locks));
}

/* --- signals --------------------------------------------------------------- */

static void
run_on_signal_from_front(struct run *r, int signal, bool from_process)
{
	switch (r->phase) {
	case PHASE_WAITING:
		locks_handle_signal(r->locks, signal);
		break;
	case PHASE_HOLDING:
		if (signal_effect_on_self(signal) == SIGNAL_IGNORED)
			break;
		if (r->supervise.state != SUPERVISE_RELEASING)
			supervise_handle_signal(&r->supervise, signal,
			    from_process);
		else if (signal_effect_on_self(signal) == SIGNAL_TERMINATES)
			locks_stop_waiting_for_release(r->locks);
		break;
	case PHASE_GIVING_UP:
		if (signal_effect_on_self(signal) == SIGNAL_TERMINATES)
			locks_stop_waiting_for_release(r->locks);
		break;
	case PHASE_OVER:
		break;
	}
}

static void
run_on_front_event(void *arg, enum front_event event, int signal,
    bool from_process)
{
	struct run *r = arg;

	switch (event) {
	case FRONT_SIGNAL:
		run_on_signal_from_front(r, signal, from_process);
		break;
	case FRONT_RESUMED:
	case FRONT_NOT_SUSPENDED:
		supervise_end_suspension(&r->supervise, event == FRONT_RESUMED);
		break;
	case FRONT_DIED:
		if (r->phase == PHASE_HOLDING)
			supervise_handle_front_death(&r->supervise);
		else if (r->phase == PHASE_WAITING)
			/* Stop waiting for the lock, as if the front had passed on a signal. */
			run_on_signal_from_front(r, SIGKILL, true);
		break;
	}
}

/* A signal to the worker itself.  SIGCHLD tells that the command, or a process that it
 * has started, has ended or was suspended.  The worker ignores signals such as SIGTERM:
 * if they are meant for rlock, the front gets them and passes them on.  The command may
 * send SIGTERM to the worker by accident, with kill(0, SIGTERM) while both are in one
 * process group. */
static void
run_on_signal_to_worker(void *arg, const struct signalfd_siginfo *info)
{
	struct run *r = arg;

	if (info->ssi_signo == SIGCHLD)
		command_handle_sigchld(&r->command);
	else if (info->ssi_signo == SIGCONT)
		/* Whoever has sent SIGCONT may have resumed the command as well.  If rlock had
		 * paused the command until the lock is renewed, pause it again. */
		command_pause_again(&r->command);
}

/* This is the main function of the worker.  It acquires the lock, runs the command, releases the
 * lock, and sets *outcome to how the run has ended. */
void
run_worker(const struct config *cfg, struct front *front,
    const struct command_start *start, struct outcome *outcome)
{
	static const struct locks_handlers handlers = {
		.acquired = run_on_locks_acquired,
		.lease_event = run_on_lease_event,
		.ended = run_on_released_or_gave_up
	};
	struct run run = {
		.cfg = cfg, .front = front, .start = start, .outcome = outcome
	};
	struct run *r = &run;
	struct loop *loop;

	r->locks = locks_new(cfg, front, outcome, &handlers, r);
	if (r->locks == NULL)
		return;
	loop = locks_loop(r->locks);
	loop_set_signal_handler(loop, run_on_signal_to_worker, r);
	front_set_event_handler(front, loop, run_on_front_event, r);
	command_init(&r->command, loop, front, supervise_on_command_event,
	    &r->supervise);
	supervise_init(&r->supervise, loop, cfg, front, &r->command, outcome);
	locks_start_acquiring(r->locks);
	loop_run(loop);
	/* The next holder may be on this host, and waiting for the CPU.  Let it run before the
	   cleanup here. */
	sched_yield();
	command_destroy(&r->command);
	locks_free(r->locks);
}

/* --- the front ------------------------------------------------------------- */

/* The memory that the front and the worker share. */
struct shared {
	struct front_memory front;
	struct outcome outcome;
};

/* If whoever started rlock ignores SIGCHLD, rlock inherits that, and the kernel would not
 * tell rlock how its children end.  So do not ignore SIGCHLD any more.  Returns whether it was
 * ignored. */
static bool
stop_ignoring_sigchld(void)
{
	struct sigaction fresh = { .sa_handler = SIG_DFL }, old;

	return sigaction(SIGCHLD, &fresh, &old) == 0 &&
	    old.sa_handler == SIG_IGN;
}

/* The worker was killed, or has failed.  If the command had already ended, its outcome is known.
 * Then the only harm is that the lock may not have been released. */
static void
handle_worker_failure(const struct config *cfg, struct outcome *o,
    const struct fault *fault)
{
	if (o->command_ended) {
		message_not_released(&cfg->log, fault, cfg->ttl_ms);
		return;
	}
	if (o->kind == OUTCOME_RAN || o->kind == OUTCOME_TIMEOUT)
		o->kind = OUTCOME_LOST;
	else if (o->kind != OUTCOME_LOST)
		o->kind = OUTCOME_ERROR;
	o->fault = *fault;
	if (o->kind == OUTCOME_LOST)
		message_lost_with_reason(&cfg->log, &o->fault, true);
}

/* Fork a worker, which does the whole run, and guard it until it ends. */
static void
fork_and_guard_worker(const struct config *cfg,
    const struct command_start *start, struct outcome *outcome)
{
	struct front front;
	struct fault fault;
	struct shared *shared = mmap(NULL, sizeof(*shared),
	    PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	exit_status_init_outcome(outcome);
	if (shared == MAP_FAILED) {
		fault_set_no_memory(&outcome->fault);
		return;
	}
	exit_status_init_outcome(&shared->outcome);
	switch (front_fork_worker(&front, &shared->front,
	    lease_times_for_run(cfg, system_now()).kill_at, &outcome->fault)) {
	case 0:
		run_worker(cfg, &front, start, &shared->outcome);
		RLOCK_EXIT(EXIT_SUCCESS);
	case -1:
		break;
	default:
		if (front_guard_worker(&front, &fault) == -1)
			handle_worker_failure(cfg, &shared->outcome, &fault);
		*outcome = shared->outcome;
	}
	/* Do not unmap the memory: it is small, and this function runs at most twice. */
}

/* Has the run failed because no server was available at any time?  If a lock was acquired, or a
 * server has named the holder (o->holder), a server was available. */
static bool
no_server_answered(const struct config *cfg, const struct outcome *o)
{
	return o->kind == OUTCOME_ERROR && o->fault.code == FAULT_UNAVAILABLE &&
	    !o->any_acquired && o->holder[0] == '\0' &&
	    !endpoint_is_serverless(&cfg->endpoint);
}

/* No server could be reached.  Do what --on-unreachable says: skip the command, run it without
 * any lock, or run it under a lock that is only for this host. */
static void
handle_unreachable_server(const struct config *cfg,
    const struct command_start *start, struct outcome *o)
{
	int64_t waited_ms = o->wait_ms;
	struct fault reason = o->fault;
	struct config copy;

	message_unreachable_action(&cfg->log, &reason, cfg->on_unreachable);
	if (cfg->on_unreachable == UNREACHABLE_SKIP) {
		o->kind = OUTCOME_SKIPPED;
		o->without_server = true;
	} else if (config_copy_for_unreachable(cfg, &copy, &o->fault) == 0) {
		fork_and_guard_worker(&copy, start, o);
		endpoint_free(&copy.endpoint);
		o->wait_ms += waited_ms;
	}
	if (o->without_server || o->kind == OUTCOME_RAN)
		o->fault = reason;
}

/* With rlock -k a "echo hi | cat", rlock looks for a program with the name "echo hi | cat".  The
 * user probably wanted a shell command, so the message recommends -c. */
static void
add_shell_hint(const char *command, struct fault *fault)
{
	if (fault->code == FAULT_NOENT &&
	    (strpbrk(command, " \t\n|&;<>()$`\"'*?=") != NULL ||
		strcmp(command, "cd") == 0 || strcmp(command, "export") == 0 ||
		strcmp(command, "source") == 0))
		fault_set(fault, FAULT_NOENT, 0,
		    "%s (use -c to run a shell command)", fault->text);
}

/* Run the command under the lock, set *o to how the run has ended, and report that.  If bit n of
 * `closed` is set, descriptor n was closed when rlock started, and will be closed for the command,
 * too. */
void
run_command(const struct config *cfg, unsigned int closed, struct outcome *o)
{
	struct command_start start = { .closed = closed };

	signal_mask_change(SIG_SETMASK, NULL, &start.mask);
	start.ignore_chld = stop_ignoring_sigchld();
	fork_and_guard_worker(cfg, &start, o);
	if (cfg->on_unreachable != UNREACHABLE_FAIL &&
	    no_server_answered(cfg, o)) {
		/* Restore the signal mask that rlock started with.  If SIGTERM, for example, has
		 * arrived since the worker ended, it ends rlock here, before the command starts. */
		signal_mask_change(SIG_SETMASK, &start.mask, NULL);
		handle_unreachable_server(cfg, &start, o);
	}
	add_shell_hint(cfg->command[0], &o->fault);
	message_outcome(cfg, o);
	if (cfg->report != NULL)
		report_file_write(cfg, o, exit_status_of_outcome(o, cfg));
	if (cfg->metrics != NULL)
		metrics_add_run(cfg, o, exit_status_of_outcome(o, cfg),
		    system_wall_ms());
}
