/* SPDX-License-Identifier: MIT */
#include "process/idle_job.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "util/parse.h"
#include "util/process_table.h"
#include "util/system.h"

#define LOOK_AGAIN_NS 500000

/* These callers only wait for their child, but in threads or in calls such as poll(2), so wchan does
 * not show it.  go-task is not one of them: its threads prepare parallel steps and read prompts. */
#define WAITING_CALLERS "just npm sudo timeout uv"

/* The highest verdict of its processes counts for a job.  UNSETTLED means: look again.  It outranks
 * BUSY because zsh, for example, reads from a pipe while its next child is starting. */
enum verdict { IDLE, BUSY, UNSETTLED };

struct job {
	const struct terminal *terminal;
	struct process_table ancestors; /* the front comes first */
	const struct process *top;	/* the oldest of them in the job */
	/* the parent of `top`, or NULL if that is in another session */
	const struct process *shell;
};

static bool
may_be_pipe(pid_t pid, int fd)
{
	struct stat st;
	char path[48];

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)pid, fd);
	return stat(path, &st) == -1 || S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode);
}

/* --- one process ---------------------------------------------------------- */

static bool
is_final_tee(const struct job *job, const struct process *p)
{
	return process_is_named(p, "tee") && !may_be_pipe(p->pid, STDOUT_FILENO) &&
	    !terminal_suspends_writers(job->terminal);
}

/* In the middle of exec, a process is no longer a fork, but still has its parent's name. */
static bool
is_starting(const struct process *p)
{
	struct process parent = process_read(p->parent);

	return p->is_fork || process_is_named(p, parent.name);
}

/* Some kernels never show what a process waits for.  The others show it a moment after the process
 * has gone to sleep, so at least for an older ancestor. */
static bool
kernel_shows_waits(const struct job *job)
{
	size_t i;

	for (i = 0; i < job->ancestors.count; i++)
		if (process_read_wait(job->ancestors.processes[i].pid) != PROCESS_WAIT_UNKNOWN)
			return true;
	return false;
}

/* npm adds its arguments to its name, as in "npm run deploy". */
static bool
is_waiting_caller(const struct process *p)
{
	return parse_is_one_of(p->name, strcspn(p->name, " "), WAITING_CALLERS);
}

static enum verdict
judge_process(const struct job *job, const struct process *p)
{
	bool is_ancestor = process_table_has(&job->ancestors, p->pid);
	enum process_wait wait;

	if (p->pid == job->ancestors.processes[0].pid || p->state == PROCESS_ENDED ||
	    process_is_named(p, PROCESS_WORKER_NAME) ||
	    process_is_named(p, PROCESS_LISTENER_NAME) || is_final_tee(job, p))
		return IDLE;

	/* rlock could not pass Ctrl-C on to another user's process. */
	if (kill(p->pid, 0) == -1)
		return BUSY;

	if (is_ancestor && is_waiting_caller(p))
		return p->is_active ? UNSETTLED : IDLE;
	if (p->has_threads)
		return BUSY;
	if (p->is_active)
		return is_ancestor || is_starting(p) ? UNSETTLED : BUSY;

	wait = process_read_wait(p->pid);
	if (wait == PROCESS_WAIT_UNKNOWN && kernel_shows_waits(job))
		return UNSETTLED;
	return wait == PROCESS_WAIT_CHILD ? IDLE : BUSY;
}

/* --- the whole job -------------------------------------------------------- */

/* For a nested run, the outer worker takes the shell's place. */
static void
find_top_and_shell(struct job *job)
{
	const struct process *p = job->ancestors.processes;
	const struct process *end = p + job->ancestors.count;

	while (p < end && getpgid(p->pid) == job->terminal->job_group &&
	    !process_is_named(p, PROCESS_WORKER_NAME))
		job->top = p++;

	if (p < end && p->session == getsid(0))
		job->shell = p;
}

/* A shell may block between two commands of a pipeline, so the reader may not exist yet. */
static bool
may_lack_reader(const struct job *job)
{
	if (job->shell == NULL || process_is_named(job->shell, PROCESS_WORKER_NAME))
		return false;
	if (!may_be_pipe(getpid(), STDOUT_FILENO) && !may_be_pipe(getpid(), STDERR_FILENO))
		return false;
	return process_read_wait(job->shell->pid) != PROCESS_WAIT_CHILD;
}

static enum verdict
judge_members(const struct job *job)
{
	const struct process *root = job->shell != NULL ? job->shell : job->top;
	bool shell_runs = job->shell != NULL && job->shell->is_active;
	bool lacks_reader = may_lack_reader(job);
	struct process_table members =
	    process_table_read_group_from(root->pid, job->terminal->job_group);
	enum verdict verdict = members.count > 0 ? IDLE : BUSY, one;
	size_t i;

	for (i = 0; i < members.count; i++) {
		one = judge_process(job, &members.processes[i]);
		verdict = MAX(verdict, one);
		if (is_final_tee(job, &members.processes[i]))
			lacks_reader = false;
	}
	free(members.processes);

	/* A shell that still runs may add to the job, or give it the terminal once more. */
	if (verdict == IDLE && (lacks_reader || shell_runs))
		return UNSETTLED;
	return verdict;
}

static enum verdict
judge_job(const struct terminal *t, pid_t front)
{
	struct job job = { .terminal = t, .ancestors = process_table_read_ancestors(front) };
	enum verdict verdict = BUSY;

	if (job.ancestors.count > 0)
		find_top_and_shell(&job);
	if (job.top != NULL)
		verdict = judge_members(&job);

	free(job.ancestors.processes);
	return verdict;
}

bool
idle_job_guess(const struct terminal *t, pid_t front, int64_t limit_ms)
{
	const struct timespec pause = { .tv_nsec = LOOK_AGAIN_NS };
	int64_t until = system_now_plus(limit_ms);
	enum verdict verdict;

	/* A script starts "rlock ... &" like this, and then waits for other commands. */
	if (system_signal_effect(SIGINT) == SIGNAL_IGNORED &&
	    system_signal_effect(SIGQUIT) == SIGNAL_IGNORED)
		return false;

	verdict = judge_job(t, front);
	while (verdict == UNSETTLED && system_now() < until) {
		nanosleep(&pause, NULL);
		verdict = judge_job(t, front);
	}
	return verdict == IDLE;
}
