/* SPDX-License-Identifier: MIT */
#include "util/signals.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "util/parse.h"

/* The number that SIGRTMIN has for the commands that rlock runs.  Most of them use glibc, even if
 * rlock is built with musl, where SIGRTMIN has another number.  For a build with musl, the Makefile
 * defines this macro as the number in glibc. */
#ifndef SIGNAL_RTMIN_OF_COMMANDS
#define SIGNAL_RTMIN_OF_COMMANDS SIGRTMIN
#endif

/* If a signal has two names, signal_name shows the first one. */
/* clang-format off */
static const struct {
	const char	*name;
	int		 number;
} names[] = {
	{ "HUP", SIGHUP }, { "INT", SIGINT }, { "QUIT", SIGQUIT },
	{ "ILL", SIGILL }, { "TRAP", SIGTRAP }, { "ABRT", SIGABRT },
	{ "IOT", SIGIOT }, { "BUS", SIGBUS }, { "FPE", SIGFPE },
	{ "KILL", SIGKILL }, { "USR1", SIGUSR1 }, { "SEGV", SIGSEGV },
	{ "USR2", SIGUSR2 }, { "PIPE", SIGPIPE }, { "ALRM", SIGALRM },
	{ "TERM", SIGTERM }, { "CHLD", SIGCHLD }, { "CONT", SIGCONT },
	{ "STOP", SIGSTOP }, { "TSTP", SIGTSTP }, { "TTIN", SIGTTIN },
	{ "TTOU", SIGTTOU }, { "URG", SIGURG }, { "XCPU", SIGXCPU },
	{ "XFSZ", SIGXFSZ }, { "VTALRM", SIGVTALRM }, { "PROF", SIGPROF },
	{ "WINCH", SIGWINCH }, { "IO", SIGIO }, { "SYS", SIGSYS },
#ifdef SIGCLD
	{ "CLD", SIGCLD },
#endif
#ifdef SIGPOLL
	{ "POLL", SIGPOLL },
#endif
#ifdef SIGPWR
	{ "PWR", SIGPWR },
#endif
#ifdef SIGSTKFLT
	{ "STKFLT", SIGSTKFLT },
#endif
};
/* clang-format on */

/* Parses what follows RTMIN or RTMAX: nothing, or the sign and digits.  base is
 * the number of SIGRTMIN or SIGRTMAX.  Returns the number of the signal, or -1. */
static int
parse_realtime_offset(const char *text, char sign, int base)
{
	int64_t n;

	if (*text == '\0')
		return base;
	n = parse_digits(text + 1, strlen(text + 1), 0,
	    SIGRTMAX - SIGNAL_RTMIN_OF_COMMANDS);
	if (*text != sign || n == -1)
		return -1;
	return sign == '+' ? base + (int)n : base - (int)n;
}

/* Returns the number of a signal given as "TERM", "SIGTERM", "15" or "RTMIN+3", or -1 if there is
 * no such signal. */
int
signal_parse(const char *text)
{
	int64_t n = parse_digits(text, strlen(text), 1, SIGRTMAX);
	size_t i;

	if (n != -1)
		return (int)n;
	if (strncasecmp(text, "SIG", 3) == 0)
		text += 3;
	if (strncasecmp(text, "RTMIN", 5) == 0)
		return parse_realtime_offset(text + 5, '+',
		    SIGNAL_RTMIN_OF_COMMANDS);
	if (strncasecmp(text, "RTMAX", 5) == 0)
		return parse_realtime_offset(text + 5, '-', SIGRTMAX);
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcasecmp(names[i].name, text) == 0)
			return names[i].number;
	return -1;
}

const char *
signal_name(int number, char *out, size_t cap)
{
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (names[i].number == number) {
			snprintf(out, cap, "SIG%s", names[i].name);
			return out;
		}
	}
	if (number == SIGNAL_RTMIN_OF_COMMANDS)
		snprintf(out, cap, "SIGRTMIN");
	else if (number > SIGNAL_RTMIN_OF_COMMANDS && number <= SIGRTMAX)
		snprintf(out, cap, "SIGRTMIN+%d",
		    number - SIGNAL_RTMIN_OF_COMMANDS);
	else
		snprintf(out, cap, "signal %d", number);
	return out;
}

/* --- what a signal does ---------------------------------------------------- */

/* Returns what the signal would do to this process if it were not blocked. */
enum signal_action
signal_effect_on_self(int number)
{
	struct sigaction action;

	/* rlock blocks signals and reads them from a signalfd.  That way it also receives
	 * signals that are set to SIG_IGN, so check for those here. */
	if (sigaction(number, NULL, &action) == 0 &&
	    action.sa_handler == SIG_IGN)
		return SIGNAL_IGNORED;
	switch (number) {
	case SIGCHLD:
	case SIGCONT:
	case SIGURG:
	case SIGWINCH:
		return SIGNAL_HARMLESS;
	case SIGTSTP:
	case SIGTTIN:
	case SIGTTOU:
		return SIGNAL_PAUSES;
	}
	return SIGNAL_TERMINATES;
}

/* --- the mask -------------------------------------------------------------- */

/* The first 64 bits of a sigset_t are the kernel's signal set, on every Linux but
 * MIPS; the kernel does not read the others. */
#define KERNEL_SET_SIZE sizeof(uint64_t)

static void
make_signal_set(sigset_t *set, uint64_t bits)
{
	memset(set, 0, sizeof(*set));
	memcpy(set, &bits, KERNEL_SET_SIZE);
}

/* Blocks all signals except those that report a crash, such as SIGSEGV. */
void
signal_mask_block_all(sigset_t *blocked, sigset_t *old)
{
	static const int crashes[] = { SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT,
		SIGTRAP, SIGSYS };
	uint64_t bits = UINT64_MAX;
	sigset_t set;
	size_t i;

	for (i = 0; i < sizeof(crashes) / sizeof(crashes[0]); i++)
		bits &= ~(UINT64_C(1) << (crashes[i] - 1));
	make_signal_set(&set, bits);
	signal_mask_change(SIG_BLOCK, &set, old);
	if (blocked != NULL)
		*blocked = set;
}

void
signal_make_set_of_one(sigset_t *set, int number)
{
	make_signal_set(set, UINT64_C(1) << (number - 1));
}

/* Works like sigprocmask(2), but calls the kernel directly, because libc does not let a program
 * block the signals that libc uses itself. */
int
signal_mask_change(int how, const sigset_t *set, sigset_t *old)
{
	if (old != NULL)
		memset(old, 0, sizeof(*old));
	return (int)syscall(SYS_rt_sigprocmask, how, set, old, KERNEL_SET_SIZE);
}

/* A write that fails with `error` EPIPE or EFBIG also raises SIGPIPE or SIGXFSZ.  This function
 * discards that signal, so that rlock does not take it for one from another process.  It keeps a
 * signal that is in `before`, the set that was pending before the write.  `before` may be NULL. */
void
signal_discard_after_failed_write(int error, const sigset_t *before)
{
	static const struct timespec at_once = { 0, 0 };
	int number = error == EPIPE ? SIGPIPE : error == EFBIG ? SIGXFSZ : 0;
	sigset_t set;

	if (number == 0 || (before != NULL && sigismember(before, number) == 1))
		return;
	sigemptyset(&set);
	sigaddset(&set, number);
	/* Remove the pending signal that the failed write has raised.  There may be none, for
	 * example if SIGPIPE is ignored and not blocked, so ignore an error. */
	(void)sigtimedwait(&set, NULL, &at_once);
}
