/* SPDX-License-Identifier: MIT */
/*
 * job LOG NAME MS STATUS CLEANUP_MS STOPPED_STATUS [COMMAND...]: the job of combinations.py.
 *
 * It runs COMMAND, works for MS, and exits with STATUS.  After SIGTERM, it still waits for COMMAND,
 * but then cleans up for CLEANUP_MS, and exits with STOPPED_STATUS.
 *
 * Each line of the log is "EVENT TIME NAME NUMBER SLOT FENCE", with CLOCK_BOOTTIME in seconds:
 *
 *   begin      NUMBER is the process ID
 *   nested     COMMAND has ended with the status NUMBER
 *   beat       the job is still running
 *   finished   the work is done, and the job exits with NUMBER
 *   stopped    the work is not done, and the job exits with NUMBER
 */
#include <sys/wait.h>

#include <err.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

enum { ARG_LOG = 1, ARG_NAME, ARG_MS, ARG_STATUS, ARG_CLEANUP_MS, ARG_STOPPED_STATUS, ARG_COMMAND };
enum { BEAT_MS = 10 };

static volatile sig_atomic_t got_sigterm;
static const char *name;
static int log_fd;

static void
on_sigterm(int number)
{
	got_sigterm = number;
}

static const char *
variable_or_dash(const char *variable)
{
	const char *value = getenv(variable);

	return value == NULL ? "-" : value;
}

static void
log_event(const char *event, int number)
{
	struct timespec now;

	clock_gettime(CLOCK_BOOTTIME, &now);
	if (dprintf(log_fd, "%s %lld.%09ld %s %d %s %s\n", event, (long long)now.tv_sec,
		now.tv_nsec, name, number, variable_or_dash("RLOCK_SLOT"),
		variable_or_dash("RLOCK_FENCE")) < 0)
		err(EX_IOERR, "cannot write the log");
}

static void
beat(void)
{
	poll(NULL, 0, BEAT_MS);
	log_event("beat", 0);
}

/* SIGTERM is blocked during the fork, or the child could lose it to the inherited handler. */
static void
run_nested(char **command)
{
	sigset_t term;
	pid_t child;
	int status;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, NULL);
	child = fork();
	if (child == -1)
		err(EX_OSERR, "fork");
	if (child == 0)
		signal(SIGTERM, SIG_DFL);
	sigprocmask(SIG_UNBLOCK, &term, NULL);

	if (child == 0) {
		execv(command[0], command);
		err(EX_OSERR, "%s", command[0]);
	}

	if (waitpid(child, &status, 0) == -1)
		err(EX_OSERR, "waitpid");
	log_event("nested", WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
}

int
main(int argc, char **argv)
{
	const struct sigaction action = { .sa_handler = on_sigterm, .sa_flags = SA_RESTART };
	bool is_stopped;
	int status;

	if (argc < ARG_COMMAND)
		errx(EX_USAGE, "too few arguments");
	name = argv[ARG_NAME];
	log_fd = open(argv[ARG_LOG], O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
	if (log_fd == -1)
		err(EX_IOERR, "%s", argv[ARG_LOG]);
	sigaction(SIGTERM, &action, NULL);

	log_event("begin", getpid());
	if (argc > ARG_COMMAND && !got_sigterm)
		run_nested(argv + ARG_COMMAND);
	for (int ms = atoi(argv[ARG_MS]); ms > 0 && !got_sigterm; ms -= BEAT_MS)
		beat();

	is_stopped = got_sigterm;
	for (int ms = is_stopped ? atoi(argv[ARG_CLEANUP_MS]) : 0; ms > 0; ms -= BEAT_MS)
		beat();

	status = atoi(argv[is_stopped ? ARG_STOPPED_STATUS : ARG_STATUS]);
	log_event(is_stopped ? "stopped" : "finished", status);
	return status;
}
