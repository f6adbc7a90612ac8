/* SPDX-License-Identifier: MIT */
#include "process/guard.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/signal_names.h"
#include "util/signals.h"
#include "util/system.h"
#include "process/descendants.h"
#include "process/last_resort.h"
#include "process/listener.h"
#include "process/strays.h"
#include "process/terminal.h"

/* For this long after Ctrl-C, a SIGINT from rlock's caller counts as the same Ctrl-C. */
#define ECHO_MS 1000
/* If the front notices this late that kill_at has passed, it assumes that the host has slept. */
#define SLEPT_MS 1000

/* --- the start ------------------------------------------------------------ */

static void
close_socket_pair(struct guard *g)
{
	close(g->fd);
	close(g->worker_fd);
}

static void
close_if_open(int fd)
{
	if (fd != -1)
		close(fd);
}

/* Open the terminal and a socket pair for the listener, and set f->terminal_fd and f->listener_fd.
 * Returns the listener's end of the pair, or -1. */
static int
open_terminal_and_socket(struct front *f)
{
	int ends[2];

	f->terminal_fd = terminal_open();
	if (f->terminal_fd == -1 ||
	    socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) == -1)
		return -1;

	f->listener_fd = ends[0];
	return ends[1];
}

/* Returns what fork(2) has returned for the worker, with its errno.  The listener starts second,
 * while the worker is already asking for the lock.  The run also works without a listener. */
static pid_t
fork_worker_and_listener(struct guard *g, bool has_command)
{
	int fd = has_command ? open_terminal_and_socket(&g->front) : -1;
	pid_t worker = fork();
	int error = errno;

	if (worker != 0) {
		close_if_open(g->front.terminal_fd);
		close_if_open(g->front.listener_fd);
	}
	if (worker > 0 && fd != -1)
		g->listener = listener_fork(fd, g->fd);
	close_if_open(fd);

	errno = error;
	return worker;
}

pid_t
guard_fork_worker(struct guard *g, struct front_memory *memory, int64_t check_at, bool has_command,
    struct fault *fault)
{
	siginfo_t info;
	int ends[2];

	*g = (struct guard) { .fd = -1, .worker_status = -1 };
	g->front = (struct front) { .memory = memory,
		.pid = getpid(),
		.holder = getpid(),
		.job_group = getpgrp(),
		.session = getsid(0),
		.terminal_fd = -1,
		.listener_fd = -1,
		.fd = -1 };
	memory->kill_at = TIME_NEVER;
	memory->check_at = check_at;

	/* A shell script may have started background jobs before it ran "exec rlock".  They are
	 * children of the front.  If the worker dies, the front could not tell them from the
	 * worker's children.  So if there are such jobs, the front does not adopt the worker's
	 * children, and kills only the command's process group.  At a terminal, the jobs are in
	 * that group, too.  There the front adopts the worker's children anyway, and remembers the
	 * jobs in order to spare them.  If such a job leaves an orphan, the front adopts it, and
	 * cannot tell it from the command's processes, so it kills that orphan, too. */
	g->began_childless = waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == -1;
	if (!g->began_childless)
		process_table_append_children(&g->old_children, g->front.pid);

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) == -1)
		return fault_set(fault, FAULT_SYSTEM, errno,
		    "cannot connect the two processes of rlock");

	signals_block(NULL, NULL);
	g->fd = ends[0];
	g->worker = fork_worker_and_listener(g, has_command);
	if (g->worker == 0) {
		close(g->fd);
		front_become_worker(&g->front, ends[1]);
		return 0;
	}

	g->worker_fd = ends[1];
	if (g->worker == -1) {
		close_socket_pair(g);
		return fault_set(fault, FAULT_SYSTEM, errno, "cannot start the worker process");
	}

	if (g->began_childless || front_shares_group(&g->front))
		g->adopt_error = descendants_adopt_orphans();
	return g->worker;
}

/* --- signals and requests ------------------------------------------------- */

/*
 * A child process has ended or was suspended.
 *
 * If it is the worker, WNOWAIT leaves it as a zombie.  So its process ID, which is also
 * the ID of the command's process group, cannot be reused before the front has killed that group.
 */
static void
guard_on_sigchld(struct guard *g)
{
	siginfo_t info = { .si_pid = 0 };

	while (waitid(P_ALL, 0, &info, WEXITED | WSTOPPED | WNOHANG | WNOWAIT) == 0 &&
	    info.si_pid != 0) {
		if (info.si_pid == g->worker && info.si_code != CLD_STOPPED) {
			if (info.si_code == CLD_EXITED)
				g->worker_status = info.si_status << 8;
			else
				g->worker_status = info.si_status;
			loop_stop(g->loop);
			return;
		}

		/*
		 * If somebody has suspended only the worker, resume it, since it has
		 * to renew the lock.  It may have been killed in the meantime, so do
		 * not remove its zombie here.  The same goes for the listener.
		 *
		 * Other children are background jobs that a shell script had started
		 * before "exec rlock".  If rlock is process 1 in a container, they are
		 * also processes whose parent has died.  Remove their zombies.
		 */
		if (info.si_pid == g->listener && info.si_code != CLD_STOPPED)
			g->listener = 0;

		int events = WEXITED | WSTOPPED;
		if (info.si_pid == g->worker || info.si_pid == g->listener) {
			kill(info.si_pid, SIGCONT);
			events = WSTOPPED;
		}
		(void)waitid(P_PID, (id_t)info.si_pid, &info, events | WNOHANG);
		info.si_pid = 0;
	}
}

/* An outer run forwards Ctrl-C and Ctrl-\ with kill(2), so they seem to come from a process.  Count
 * them as keys, which start no SIGKILL timer.  That is also safe if the outer run is forwarding a
 * SIGINT from a process, because it then has a SIGKILL timer of its own. */
static bool
is_forwarded_key(struct loop_signal signal)
{
	bool is_key = signal.number == SIGINT || signal.number == SIGQUIT;

	return is_key && front_is_worker(signal.pid) && system_has_terminal();
}

/* A caller such as npm or timeout(1) gets Ctrl-C together with rlock, and then sends rlock a SIGINT
 * of its own, which must not count as another signal.  A sender in another process group did not
 * get that Ctrl-C.  A sender that has already exited may have got it.
 *
 * In "sudo rlock ... | tee", sudo may relay Ctrl-C as an ordinary SIGINT.  rlock has then seen no key,
 * so it starts the SIGKILL timer.  sudo may also repeat the SIGHUP of a hangup. */
static bool
is_echo_of_ctrl_c(const struct guard *g, struct loop_signal signal)
{
	if (signal.number != SIGINT || system_now() >= g->echo_until)
		return false;

	pid_t group = getpgid(signal.pid);
	return group == g->front.job_group || group == -1;
}

/* If a signal such as SIGTERM does not reach the worker, a canceled run would go on, or start
 * later.  Stop the loop instead, so that guard_run kills the worker and the command. */
static void
pass_on_signal(struct guard *g, struct loop_signal signal)
{
	bool cancels =
	    signals_asks_to_end(signal.number) && signals_effect(signal.number) != SIGNAL_IGNORED;
	bool from_process = signal.sender == LOOP_SENT_BY_PROCESS && !is_forwarded_key(signal);

	if (from_process && is_echo_of_ctrl_c(g, signal))
		return;
	if (!from_process && signal.number == SIGINT)
		g->echo_until = system_now_plus(ECHO_MS);

	bool is_sent =
	    front_message_send_signal(g->fd, FRONT_SIGNAL, signal.number, from_process, signal.pid);
	if (!is_sent && cancels) {
		g->send_error = errno;
		loop_stop(g->loop);
	}
}

/* Pass a signal on to the worker, unless it is meant for the front itself: SIGCHLD, a SIGCONT from
 * the worker, or a timer signal (rlock's log uses a timer to interrupt a write that blocks). */
static void
guard_on_signal(void *arg, struct loop_signal signal)
{
	struct guard *g = arg;

	if (signal.number == SIGCHLD)
		guard_on_sigchld(g);
	else if (signal.sender != LOOP_SENT_BY_TIMER && signal.pid != g->worker)
		pass_on_signal(g, signal);
}

/* kill_at, in shared memory, is a deadline that the worker postpones with each renewal.  If it has
 * passed, stop the loop: guard_run then kills the worker and the command.
 *
 * The worker postpones kill_at even for a renewal that no Sentinel has confirmed.  After a failover,
 * the new primary may lack that renewal, and only the worker can then move kill_at back
 * (forget_unconfirmed_renewals in lock/lease.c).  If the worker hangs, the lease on the new primary
 * can therefore expire before the front kills the command. */
static void
guard_check_kill_time(void *arg)
{
	struct guard *g = arg;
	struct front_memory *m = g->front.memory;
	int64_t at;

	/* check_at tells the worker when the front will next read kill_at.  The worker sends a
	 * message only if it sets an earlier kill_at, and it may be doing so right now.  It writes
	 * kill_at and then reads check_at; the front writes check_at and then reads kill_at again.
	 * So at least one of them sees what the other one has written. */
	do {
		at = m->kill_at;
		m->check_at = at;
	} while (at != m->kill_at);

	if (at > system_now())
		loop_timer_set(g->loop, &g->kill_timer, at);
	else
		loop_stop(g->loop);
}

struct suspension {
	const struct front *front;
	pid_t first;
};

/* Is the command still suspended?  The user may have typed "fg" since the worker asked the front to
 * suspend itself, and the worker may not have noticed yet.  The command's first process is then
 * running, or has already exited. */
static bool
command_is_suspended(const void *arg)
{
	const struct suspension *s = arg;

	if (!s->front->memory->job_suspended)
		return false;
	if (s->first == 0 || !process_table_is_available())
		return true;

	const struct process first = process_read(s->first);
	if (first.state != PROCESS_ENDED)
		return first.state != PROCESS_RUNNING;

	/* It has exited, unless /proc only hides it, as it can for another user's process. */
	return !first.is_zombie && (kill(s->first, 0) == 0 || errno != ESRCH);
}

static void
suspend_and_answer(struct guard *g, const struct front_message *request)
{
	const struct suspension suspension = { &g->front, request->sender };
	bool suspended = terminal_suspend_self(request->signal,
	    request->flag ? command_is_suspended : NULL, &suspension);

	/* A shell kills a suspended job with SIGTERM and SIGCONT.  Pass SIGTERM on first.
	 * Otherwise the command could read the terminal, and so suspend the job again. */
	if (suspended)
		loop_handle_pending_signals(g->loop);
	front_message_send(g->fd, suspended ? FRONT_RESUMED : FRONT_NOT_SUSPENDED);
}

static void
guard_on_message_from_worker(void *arg, short)
{
	struct guard *g = arg;
	struct front_message message;
	int file;

	if (!front_message_receive_with_file(g->fd, &message, &file)) {
		/* Reading has failed, for example because the kernel has no memory.  Stop
		 * reading: SIGCHLD still tells when the worker ends. */
		loop_watch_remove(g->loop, &g->watch);
		return;
	}

	switch ((enum front_request)message.kind) {
	case FRONT_READ_KILL_AT:
		guard_check_kill_time(g);
		break;
	case FRONT_KEEP_FILE_OPEN:
		/* If the front has too many open files, the message arrives without the file. */
		if (file != -1)
			buf_put(&g->lock_fds, &file, sizeof(file));
		break;
	case FRONT_BEGIN_SECTION:
		g->hooks->section_began(g->hooks->arg);
		break;
	case FRONT_ANSWER_UNLOCK:
		g->hooks->unlock_waits(g->hooks->arg);
		break;
	case FRONT_EXIT:
		g->is_dismissed = true;
		loop_stop(g->loop);
		break;
	case FRONT_CATCH_UP:
		loop_handle_pending_signals(g->loop);
		front_message_send(g->fd, FRONT_CATCH_UP);
		break;
	case FRONT_SUSPEND:
		suspend_and_answer(g, &message);
		break;
	}
}

/* --- the end -------------------------------------------------------------- */

static void
end_listener(const struct guard *g)
{
	if (g->listener == 0)
		return;
	kill(g->listener, SIGKILL);
	(void)waitpid(g->listener, NULL, 0);
}

/*
 * Kill the worker, if it still runs, and the command.  Without a terminal, the command is in the group
 * that has the worker's process ID.  If began_childless is set, the command's other processes
 * become children of the front when the worker is dead, and the front kills them, too.
 */
static void
kill_worker_and_command(struct guard *g)
{
	struct strays strays = { .front = g->front.pid, .worker = g->worker };
	siginfo_t info;

	if (g->adopt_error != 0)
		strays_search(&strays);
	if (front_shares_group(&g->front))
		(void)descendants_kill_listed(&g->old_children);
	kill(g->worker, SIGKILL);
	kill(-g->worker, SIGKILL);
	(void)strays_signal(&strays, SIGKILL);
	strays_destroy(&strays);

	while (waitid(P_PID, (id_t)g->worker, &info, WEXITED) == -1 && errno == EINTR)
		continue;

	if (g->began_childless)
		g->kill_denied = !descendants_kill_all();
	if (g->hooks != NULL)
		g->kill_denied = !g->hooks->kill(g->hooks->arg);
}

/* Pausing the whole job (process/last_resort) harms rlock's caller.  It gains nothing if all
 * processes of the command have already got SIGKILL, or if this host has slept through the end of
 * the lease. */
static bool
needs_last_resort(const struct guard *g)
{
	bool is_kill_time = g->worker_status == -1 && g->send_error == 0 && !g->is_dismissed;
	bool has_slept = system_now() - g->front.memory->kill_at >= SLEPT_MS;

	return front_shares_group(&g->front) && is_kill_time && !g->front.memory->all_killed &&
	    !has_slept;
}

/* Returns 0 if the worker has exited with 0, or has dismissed the front.  Otherwise kills the
 * worker and the command, and returns -1 with a fault. */
static int
kill_unless_worker_finished(struct guard *g, struct fault *fault)
{
	if (g->is_dismissed)
		return 0;
	if (g->worker_status == 0) {
		(void)waitpid(g->worker, NULL, 0);
		return 0;
	}

	kill_worker_and_command(g);
	if (g->send_error != 0)
		return fault_set(fault, FAULT_SYSTEM, g->send_error,
		    "cannot pass a signal on to the worker process");
	if (g->worker_status == -1)
		return fault_set(fault, FAULT_SYSTEM, 0,
		    "the worker process did not renew the lock in time");
	if (WIFEXITED(g->worker_status))
		return fault_set(fault, FAULT_BUG, 0, "the worker process failed");
	return fault_set(fault, FAULT_SYSTEM, 0, "the worker process was killed by %s",
	    SIGNAL_NAME(WTERMSIG(g->worker_status)));
}

static void
close_lock_files(struct guard *g)
{
	for (size_t at = 0; at < g->lock_fds.len; at += sizeof(int)) {
		int fd;

		memcpy(&fd, g->lock_fds.data + at, sizeof(fd));
		close(fd);
	}
	buf_free(&g->lock_fds);
}

int
guard_run(struct guard *g, struct fault *fault)
{
	g->loop = loop_new(fault);
	if (g->loop == NULL) {
		/* When the socket closes, the worker assumes that the front has died, and ends. */
		end_listener(g);
		close_socket_pair(g);
		(void)waitpid(g->worker, NULL, 0);
		return -1;
	}

	loop_set_signal_handler(g->loop, guard_on_signal, g);
	g->watch = (struct loop_watch) {
		.fd = g->fd, .events = POLLIN, .fn = guard_on_message_from_worker, .arg = g
	};
	loop_watch_add(g->loop, &g->watch);

	loop_timer_init(&g->kill_timer, guard_check_kill_time, g);
	g->kill_timer.urgent = true;
	loop_timer_set(g->loop, &g->kill_timer, g->front.memory->check_at);

	loop_run(g->loop);

	bool pauses_job = needs_last_resort(g);
	if (pauses_job)
		last_resort_pause_job(g->worker, g->listener);
	if (front_shares_group(&g->front) && g->front.memory->first_pid != 0)
		terminal_settle(g->front.memory->first_pid, g->worker);
	end_listener(g);
	int status = kill_unless_worker_finished(g, fault);
	if (pauses_job)
		last_resort_resume_job();

	loop_free(g->loop);
	close_socket_pair(g);
	close_lock_files(g);
	process_table_free(&g->old_children);
	return status;
}
