/* SPDX-License-Identifier: MIT */
#include "util/signal_names.h"

#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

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
	if (*text == '\0')
		return base;

	int64_t n =
	    parse_digits(text + 1, strlen(text + 1), 0, SIGRTMAX - SIGNAL_RTMIN_OF_COMMANDS);
	if (*text != sign || n == -1)
		return -1;
	return sign == '+' ? base + (int)n : base - (int)n;
}

int
signal_parse(const char *text)
{
	int64_t n = parse_digits(text, strlen(text), 1, SIGRTMAX);

	if (n != -1)
		return (int)n;

	if (strncasecmp(text, "SIG", 3) == 0)
		text += 3;
	if (strncasecmp(text, "RTMIN", 5) == 0)
		return parse_realtime_offset(text + 5, '+', SIGNAL_RTMIN_OF_COMMANDS);
	if (strncasecmp(text, "RTMAX", 5) == 0)
		return parse_realtime_offset(text + 5, '-', SIGRTMAX);

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcasecmp(names[i].name, text) == 0)
			return names[i].number;
	return -1;
}

const char *
signal_name(int number, char *out, size_t cap)
{
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (names[i].number == number) {
			snprintf(out, cap, "SIG%s", names[i].name);
			return out;
		}
	}

	if (number == SIGNAL_RTMIN_OF_COMMANDS)
		snprintf(out, cap, "SIGRTMIN");
	else if (number > SIGNAL_RTMIN_OF_COMMANDS && number <= SIGRTMAX)
		snprintf(out, cap, "SIGRTMIN+%d", number - SIGNAL_RTMIN_OF_COMMANDS);
	else
		snprintf(out, cap, "signal %d", number);
	return out;
}
