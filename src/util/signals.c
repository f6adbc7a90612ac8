/* SPDX-License-Identifier: MIT */
#include "util/signals.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* --- what a signal does ---------------------------------------------------- */

enum signal_action
signals_effect(int number)
{
	struct sigaction action;

	/* rlock blocks signals and reads them from a signalfd.  That way it also receives
	 * signals that are set to SIG_IGN, so check for those here. */
	if (sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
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
		return SIGNAL_SUSPENDS;
	}
	return SIGNAL_TERMINATES;
}

bool
signals_asks_to_end(int number)
{
	return number == SIGHUP || number == SIGINT || number == SIGQUIT || number == SIGTERM;
}

int
signals_pending_fatal(void)
{
	sigset_t pending;

	sigpending(&pending);
	for (int number = 1; number <= SIGRTMAX; number++)
		if (sigismember(&pending, number) == 1 &&
		    signals_effect(number) == SIGNAL_TERMINATES)
			return number;
	return 0;
}

/* --- the signal mask ------------------------------------------------------- */

/* The first 64 bits of a sigset_t are the kernel's signal set, on every Linux but
 * MIPS; the kernel does not read the others. */
#define KERNEL_SET_SIZE sizeof(uint64_t)

/* Bit n of `bits` stands for the signal n + 1.  A signal set is an array of unsigned long, so copy
 * the bits word by word: memcpy would swap the two halves on a big-endian machine with 32 bits. */
static void
make_signal_set(sigset_t *set, uint64_t bits)
{
	unsigned long words[KERNEL_SET_SIZE / sizeof(unsigned long)];

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		words[i] = (unsigned long)(bits >> i * 8 * sizeof(words[0]));
	memset(set, 0, sizeof(*set));
	memcpy(set, words, sizeof(words));
}

void
signals_block(sigset_t *blocked, sigset_t *old)
{
	static const int crashes[] = { SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS };
	uint64_t bits = UINT64_MAX;
	sigset_t set;

	for (size_t i = 0; i < sizeof(crashes) / sizeof(crashes[0]); i++)
		bits &= ~(UINT64_C(1) << (crashes[i] - 1));
	make_signal_set(&set, bits);

	signals_change_mask(SIG_BLOCK, &set, old);
	if (blocked != NULL)
		*blocked = set;
}

void
signals_make_set_of_one(sigset_t *set, int number)
{
	make_signal_set(set, UINT64_C(1) << (number - 1));
}

int
signals_change_mask(int how, const sigset_t *set, sigset_t *old)
{
	if (old != NULL)
		memset(old, 0, sizeof(*old));
	return (int)syscall(SYS_rt_sigprocmask, how, set, old, KERNEL_SET_SIZE);
}

void
signals_discard_after_write(int error, const sigset_t *before)
{
	static const struct timespec at_once = { 0, 0 };
	int number;
	sigset_t set;

	if (error == EPIPE)
		number = SIGPIPE;
	else if (error == EFBIG)
		number = SIGXFSZ;
	else
		return;
	if (before != NULL && sigismember(before, number) == 1)
		return;

	signals_make_set_of_one(&set, number);
	/* Remove the pending signal that the failed write has raised.  There may be none, for
	 * example if SIGPIPE is ignored and not blocked, so ignore an error. */
	(void)sigtimedwait(&set, NULL, &at_once);
}
