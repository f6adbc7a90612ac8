/* SPDX-License-Identifier: MIT */
/*
 * signals: what a signal would do to this process, and its signal mask.
 */
#ifndef RLOCK_SIGNALS_H
#define RLOCK_SIGNALS_H

#include <signal.h>

/* --- what a signal does ---------------------------------------------------- */

/*
 * What a signal would do to rlock if it were not blocked.  rlock blocks signals and reads them from
 * a signalfd, so it has to carry out the signal's effect (suspend or exit) itself.
 */
enum signal_action {
	SIGNAL_IGNORED,	/* nothing: rlock was started with this signal ignored, as by nohup(1) */
	SIGNAL_HARMLESS,	/* nothing happens, as for SIGWINCH */
	SIGNAL_SUSPENDS,		/* the process is suspended, as by Ctrl-Z */
	SIGNAL_TERMINATES	/* the process ends */
};

/* Returns SIGNAL_IGNORED if this process ignores the signal, and otherwise its default action. */
enum signal_action signals_effect(int number);

/* Is this SIGHUP, SIGINT, SIGQUIT or SIGTERM? */
bool signals_asks_to_end(int number);

/* Returns a signal that has arrived, and that would end this process if it were not blocked, or 0.
 * The signal stays pending. */
int signals_pending_fatal(void);

/* --- the signal mask ------------------------------------------------------- */

/*
 * signals_block and signals_change_mask make the system call directly.  libc's
 * sigprocmask can't block the signals that libc uses itself (32 and 33, with musl also 34).  If
 * rlock used sigprocmask, such a signal could end rlock, and rlock could not pass its exact
 * original mask on to the command.
 */

/*
 * Blocks all signals except those that report a crash of rlock itself, such as
 * SIGSEGV, which must still end it.  Writes the set of blocked signals to
 * *blocked, and the mask from before to *old; each may be NULL.
 */
void signals_block(sigset_t *blocked, sigset_t *old);

/* Makes a set that contains only this signal, 1 to 64. */
void signals_make_set_of_one(sigset_t *set, int number);

/* Does the same as sigprocmask(2), but also works for the signals that libc uses itself. */
int signals_change_mask(int how, const sigset_t *set, sigset_t *old);

/*
 * A write that fails with EPIPE also sends SIGPIPE, and one that fails with
 * EFBIG sends SIGXFSZ.  That signal is blocked, so it would stay pending, and
 * look as if another process had sent it.  This function removes it.  `error`
 * is the errno of the write.  A signal that was already pending before the
 * write, according to `before`, is kept; before may be NULL.
 */
void signals_discard_after_write(int error, const sigset_t *before);

#endif
