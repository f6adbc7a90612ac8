/* SPDX-License-Identifier: MIT */
#include "process/spawn.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "util/signals.h"
#include "util/system.h"
#include "process/listener.h"
#include "process/program.h"

static void
drop_signal(int)
{
}

/* Move the new process into the shell job's group, where it gets the job's signals itself.  They
 * must not suspend it before exec, because vfork(2) blocks the worker until then. */
static void
join_job(const struct front *f)
{
	static const int signals[] = { SIGTSTP, SIGTTIN, SIGTTOU };
	struct sigaction drop = { .sa_handler = drop_signal, .sa_flags = SA_RESTART };

	for (size_t i = 0; i < sizeof(signals) / sizeof(signals[0]); i++)
		if (signals_effect(signals[i]) != SIGNAL_IGNORED)
			sigaction(signals[i], &drop, NULL);
	if (f->job_group != 0)
		(void)setpgid(0, f->job_group);
	listener_forget(f->listener_fd);
}

/* Turn this new process into the command.  This function only returns if that has
 * failed: with the errno of exec, or with ETIME if the lease is about to expire (start->until). */
static int
exec_command(const struct front *f, const struct command_start *start, char *const *argv)
{
	struct sigaction ignore = { .sa_handler = SIG_IGN };

	/* If the worker is killed, the kernel kills the command at once, even
	 * before the worker's parent notices it. */
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);

	for (int fd = 0; fd <= 2; fd++)
		if (start->closed & 1U << fd)
			close(fd);
	if (start->ignore_chld)
		sigaction(SIGCHLD, &ignore, NULL);
	if (front_shares_group(f))
		join_job(f);

	/* The worker may have been suspended since it got the lock, so the lease
	 * may have expired. */
	if (system_now() >= start->until)
		return ETIME;

	pid_variables_fill(start->pid_variables);
	signals_change_mask(SIG_SETMASK, &start->mask, NULL);
	execvpe(argv[0], argv, start->envp);
	return errno;
}

/*
 * Start the program argv.  Returns its process ID; 0 with errno if exec has failed;
 * -1 with errno if no process could be made.
 *
 * After vfork(2), both processes use the same memory until exec.  So this is five
 * times as fast as fork(2), and the child can report the errno of exec in a
 * variable.  But until exec, it may only call async-signal-safe functions.
 */
static pid_t
spawn(const struct front *f, const struct command_start *start, char *const *argv)
{
	volatile int error = 0;

	pid_t pid = vfork();
	if (pid == 0) {
		error = exec_command(f, start, argv);
		_exit(127);
	}
	if (pid == -1 || error == 0)
		return pid;

	while (waitpid(pid, NULL, 0) == -1 && errno == EINTR)
		continue;
	errno = error;
	return 0;
}

/* The kernel cannot execute a script without a "#!" line.  With glibc, execvp(3)
 * then runs it with the shell.  With musl it does not, so this function does. */
static pid_t
spawn_as_shell_script(const struct front *f, const struct command_start *start)
{
	static char shell[] = "/bin/sh";
	char *file = program_find(start->argv[0]), **argv = NULL;
	pid_t pid = 0;
	size_t n = 0;

	while (start->argv[n] != NULL)
		n++;
	if (file != NULL)
		argv = calloc(n + 2, sizeof(*argv));

	if (argv != NULL) {
		argv[0] = shell;
		argv[1] = file;
		memcpy(argv + 2, start->argv + 1, (n - 1) * sizeof(*argv));
		pid = spawn(f, start, argv);
	}

	int error = errno;
	free(argv);
	free(file);
	errno = error;
	return pid;
}

static int
set_exec_fault(const char *name, int error, struct fault *fault)
{
	const char *shown = *name == '\0' ? "''" : name;
	enum fault_code code = FAULT_NOEXEC;

	if (error == ETIME)
		return fault_set(fault, FAULT_UNAVAILABLE, 0,
		    "the lease expired before the command could start");
	if (error == ENOENT && program_explain_missing(name, fault))
		return fault_redact(fault, "the command's interpreter or loader was not found");

	if (error == ENOENT)
		code = FAULT_NOENT;
	else if (error == ENOMEM || error == EAGAIN)
		code = FAULT_SYSTEM;
	fault_set(fault, code, error, "cannot run %.200s", shown);
	return fault_redact(fault, "the command could not be started");
}

pid_t
spawn_command(const struct front *f, const struct command_start *start, struct fault *fault)
{
	pid_t pid = spawn(f, start, start->argv);

	if (pid == 0 && errno == ENOEXEC)
		pid = spawn_as_shell_script(f, start);
	if (pid == -1)
		return fault_set(fault, FAULT_SYSTEM, errno,
		    "cannot start a process for the command");
	if (pid == 0)
		return set_exec_fault(start->argv[0], errno, fault);
	return pid;
}
