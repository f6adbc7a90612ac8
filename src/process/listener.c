/* SPDX-License-Identifier: MIT */
#include "process/listener.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "util/loop.h"
#include "util/process_table.h"
#include "util/system.h"

#define ANSWER_MAX_MS 1000

/* A background program that catches SIGTTOU may retry in a tight loop.  The listener sleeps after a
 * repeated report, so that rlock does not spin, too. */
#define REPEAT_PAUSE_NS 10000000

/* Python and make(1) can lose a child's exit status if a signal arrives at the same moment.  So
 * the caller gets this much time to handle the signal before rlock exits. */
#define HEAD_START_NS 50000000

struct message {
	struct listener_report report;
	int64_t answer; /* the group that listener_sync has asked for, or 0 */
};

/* --- in the listener ------------------------------------------------------ */

struct listener {
	struct loop *loop;
	struct loop_watch socket;
	struct loop_timer report_timer;
	struct listener_report unsent, last_sent;
};

static void
send_report(struct listener *l, pid_t answer)
{
	const struct message message = { l->unsent, answer };

	l->last_sent = l->unsent;
	l->unsent = (struct listener_report) { 0 };
	loop_timer_clear(l->loop, &l->report_timer);

	if (write(l->socket.fd, &message, sizeof(message)) == -1)
		loop_stop(l->loop);
}

static void
listener_on_report_time(void *arg)
{
	const struct timespec pause = { .tv_nsec = REPEAT_PAUSE_NS };
	struct listener *l = arg;
	bool repeats = memcmp(&l->unsent, &l->last_sent, sizeof(l->unsent)) == 0;

	send_report(l, 0);
	if (repeats)
		nanosleep(&pause, NULL);
}

static void
listener_on_signal(void *arg, struct loop_signal signal)
{
	struct listener *l = arg;

	if (signal.sender == LOOP_SENT_BY_KERNEL || signal.is_queued)
		l->unsent.from_terminal |= SIGNAL_BIT(signal.number);
	else
		l->unsent.from_processes |= SIGNAL_BIT(signal.number);
	loop_timer_set(l->loop, &l->report_timer, system_now());
}

static void
listener_on_request(void *arg, short revents)
{
	struct listener *l = arg;
	pid_t group;

	(void)revents;
	if (read(l->socket.fd, &group, sizeof(group)) != sizeof(group)) {
		loop_stop(l->loop);
		return;
	}

	(void)setpgid(0, group); /* this fails if the whole group has ended */
	loop_handle_pending_signals(l->loop);
	send_report(l, group);
}

static void
run_listener(int fd)
{
	struct fault fault;
	struct listener l = { .loop = loop_new(&fault) };

	if (l.loop == NULL)
		return;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)setpgid(0, 0);
	system_set_process_name(PROCESS_LISTENER_NAME);

	l.socket = (struct loop_watch) {
		.fd = fd, .events = POLLIN, .fn = listener_on_request, .arg = &l
	};
	loop_watch_add(l.loop, &l.socket);
	loop_timer_init(&l.report_timer, listener_on_report_time, &l);
	loop_set_signal_handler(l.loop, listener_on_signal, &l);

	loop_run(l.loop);
	loop_free(l.loop);
}

/* --- in the front --------------------------------------------------------- */

pid_t
listener_fork(int fd, int unused_fd)
{
	pid_t pid = fork();

	if (pid == 0) {
		close(unused_fd);
		run_listener(fd);
		_exit(EXIT_SUCCESS);
	}
	return pid == -1 ? 0 : pid;
}

/* sigqueue(3) cannot address a group, so a listener can tell it from the command's "kill 0". */
void
listener_signal_own_group(int signal)
{
	struct process_table group = process_table_read_group(getpgrp());
	const union sigval no_value = { .sival_ptr = NULL };
	const struct timespec head_start = { .tv_nsec = HEAD_START_NS };
	size_t i;

	for (i = 0; i < group.count; i++)
		if (process_is_named(&group.processes[i], PROCESS_LISTENER_NAME))
			(void)sigqueue(group.processes[i].pid, signal, no_value);
	free(group.processes);

	kill(0, signal);
	if (system_signal_asks_to_end(signal))
		nanosleep(&head_start, NULL);
}

/* --- in the worker -------------------------------------------------------- */

/* Returns the message's `answer`, or -1. */
static int64_t
read_message(int fd, struct listener_report *report)
{
	struct message message;

	if (read(fd, &message, sizeof(message)) != sizeof(message))
		return -1;

	report->from_terminal |= message.report.from_terminal;
	report->from_processes |= message.report.from_processes;
	return message.answer;
}

bool
listener_read(int fd, struct listener_report *report)
{
	/* A listener_sync may have taken the report since the loop saw it. */
	return !loop_wait_until_readable(fd, 0) || read_message(fd, report) != -1;
}

bool
listener_sync(int fd, pid_t group, struct listener_report *report)
{
	int64_t until = system_now_plus(ANSWER_MAX_MS), answer = 0;

	/* Even a dead listener may have left reports to read. */
	if (write(fd, &group, sizeof(group)) == -1) {
		system_discard_signal_of_failed_write(errno, NULL);
		until = 0;
	}

	while (answer == 0 && loop_wait_until_readable(fd, until))
		answer = read_message(fd, report);
	return answer == group;
}
