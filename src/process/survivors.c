/* SPDX-License-Identifier: MIT */
#include "process/survivors.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/process_table.h"
#include "util/system.h"
#include "process/terminal.h"

/* Until rlock names a survivor, Ctrl-C does not stop it, so a double tap cuts no cleanup short. */
#define QUIET_MS 300

/* No signal tells rlock that a survivor has detached itself. */
#define CHECK_AGAIN_MS 100

/* A shell that is killed sends SIGHUP to its jobs first, and gives up the terminal when it exits. */
#define HANGUP_MS 500

/* --- was the command interrupted? ----------------------------------------- */

void
survivors_note_signal(struct survivors *s, int signal, bool from_process)
{
	s->forwarded |= SIGNAL_BIT(signal);
	if (!from_process && (signal == SIGINT || signal == SIGQUIT))
		s->interrupted = true;

	if (signal == SIGHUP && s->front->terminal_fd != -1) {
		s->hangup_by = system_now_plus(HANGUP_MS);
		survivors_check_hangup(s);
	}
}

void
survivors_check_hangup(struct survivors *s)
{
	if (s->hangup_by == 0)
		return;

	if (terminal_is_gone(s->front->terminal_fd)) {
		s->interrupted = true;
		supervisor_signal_withheld(s->supervisor, SIGHUP);
	}

	if (s->interrupted || system_now() >= s->hangup_by)
		s->hangup_by = 0;
	else
		supervisor_check_within(s->supervisor, CHECK_AGAIN_MS);
}

static bool
was_interrupted(const struct survivors *s)
{
	int status = s->supervisor->status;
	bool died_of_forwarded =
	    WIFSIGNALED(status) && (s->forwarded & SIGNAL_BIT(WTERMSIG(status))) != 0;

	return s->interrupted || died_of_forwarded;
}

/* --- finding the survivors ------------------------------------------------ */

static bool
is_detached(pid_t pid)
{
	struct process p;

	if (getsid(pid) != getsid(0))
		return true;
	if (system_signal_effect(SIGHUP) == SIGNAL_IGNORED || !process_table_is_available())
		return false;

	p = process_read(pid);
	return process_ignores(&p, SIGHUP);
}

static void
choose_if_first_survivor(void *arg, pid_t pid)
{
	struct survivors *s = arg;

	if (s->pid == 0 && !is_detached(pid))
		s->pid = pid;
}

/* Visit the orphans of the command, from which all its other processes descend.  If the worker
 * cannot adopt them, it finds only those in the command's group, whose ID is the worker's. */
static void
visit_orphans(const struct survivors *s, descendants_fn fn, void *arg)
{
	struct process_table group;
	const struct process *p;
	size_t i;

	if (s->front->adopt_error == 0) {
		descendants_visit_children(fn, arg);
		return;
	}

	group = process_table_read_group(getpid());
	for (i = 0; i < group.count; i++) {
		p = &group.processes[i];
		if (p->state != PROCESS_ENDED && p->parent != s->front->pid &&
		    process_table_find(&group, p->parent) == NULL)
			fn(arg, p->pid);
	}
	free(group.processes);
}

/* A child that ends during the search still counts, since the search may have missed its children.
 * Its SIGCHLD causes another search. */
static bool
find_survivor(struct survivors *s)
{
	if (s->pid != 0 && descendants_is_child(s->pid) && !is_detached(s->pid))
		return true;

	s->pid = 0;
	visit_orphans(s, choose_if_first_survivor, s);
	return s->pid != 0;
}

/* --- stopping them -------------------------------------------------------- */

struct signal_round {
	struct supervisor *supervisor;
	int signal;
	struct process_table all; /* those that got the signal are chosen */
};

/* A parent gets the signal first, because a script whose child died would run its next line. */
static void
signal_tree(void *arg, pid_t pid)
{
	struct signal_round *r = arg;
	struct process *p = process_table_find(&r->all, pid);
	size_t i;

	/* A process can turn up twice: as a descendant, and as an orphan after its parent's death. */
	if (is_detached(pid) || (p != NULL && p->chosen))
		return;
	if (p != NULL)
		p->chosen = true;

	if (kill(pid, r->signal) == -1 && errno == EPERM)
		supervisor_report(r->supervisor, SUPERVISOR_NOT_PERMITTED);
	if (!r->supervisor->paused)
		kill(pid, SIGCONT);

	for (i = 0; i < r->all.count; i++)
		if (r->all.processes[i].parent == pid)
			signal_tree(r, r->all.processes[i].pid);
}

static void
signal_survivors(const struct survivors *s, int signal)
{
	struct signal_round round = { s->supervisor, signal, process_table_read() };

	visit_orphans(s, signal_tree, &round);
	free(round.all.processes);
}

bool
survivors_stop(struct survivors *s, int signal, int64_t kill_at)
{
	if (s->state != SURVIVORS_NAMED)
		return false;

	s->state = SURVIVORS_STOPPING;
	s->next_state_at = kill_at;
	signal_survivors(s, signal);
	return true;
}

/* --- waiting for them ----------------------------------------------------- */

static void
advance_state(struct survivors *s)
{
	bool is_due = system_now() >= s->next_state_at;

	if (s->state == SURVIVORS_NONE) {
		s->state = SURVIVORS_QUIET;
		s->next_state_at = system_now_plus(QUIET_MS);
	} else if (s->state == SURVIVORS_QUIET && is_due) {
		s->state = SURVIVORS_NAMED;
		supervisor_report(s->supervisor, SUPERVISOR_SURVIVORS);
	} else if (s->state == SURVIVORS_STOPPING && is_due) {
		s->state = SURVIVORS_KILLED;
		supervisor_report(s->supervisor, SUPERVISOR_SURVIVORS_KILLED);
	}
}

bool
survivors_remain(struct survivors *s)
{
	bool may_have_survivors =
	    s->supervisor->status != 0 && (was_interrupted(s) || s->hangup_by != 0);

	if (!may_have_survivors || !find_survivor(s))
		return false;

	if (was_interrupted(s))
		advance_state(s);
	if (s->state == SURVIVORS_KILLED)
		signal_survivors(s, SIGKILL);

	supervisor_check_within(s->supervisor, CHECK_AGAIN_MS);
	return true;
}
