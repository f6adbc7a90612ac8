/* SPDX-License-Identifier: MIT */
/*
 * signals: names of signals, what a signal does to a process, and the signal mask.
 */
#ifndef RLOCK_SIGNALS_H
#define RLOCK_SIGNALS_H

#include <signal.h>
#include <stddef.h>

/* --- names ----------------------------------------------------------------- */

/*
 * Parses "TERM", "SIGTERM", "term", "15", "RTMIN", "RTMIN+3" or "RTMAX-2".
 * Returns a number from 1 to SIGRTMAX, or -1 if there is no such signal.  0 is
 * not accepted, since kill(2) sends nothing for it.
 */
int signal_parse(const char *text);

/* Writes "SIGTERM", "SIGRTMIN+3", or, for a signal without a name, "signal 99"
 * to out, and returns out.  signal_parse reads the names back. */
const char *signal_name(int number, char *out, size_t cap);

/* --- what a signal does ---------------------------------------------------- */

/*
 * What a signal would do to rlock if it were not blocked.  rlock blocks signals and reads them from
 * a signalfd, so it has to pause or exit by itself.
 */
enum signal_action {
	SIGNAL_IGNORED,	/* nothing: rlock was started with this signal ignored, as by nohup(1) */
	SIGNAL_HARMLESS,	/* nothing happens, as for SIGWINCH */
	SIGNAL_PAUSES,		/* the process is paused, as by Ctrl-Z */
	SIGNAL_TERMINATES	/* the process ends */
};

/* Returns SIGNAL_IGNORED if this process ignores the signal, and otherwise its default action. */
enum signal_action signal_effect_on_self(int number);

/* --- the mask -------------------------------------------------------------- */

/*
 * signal_mask_block_all and signal_mask_change make the system call directly.  libc's sigprocmask
 * can't block the signals that libc uses itself (32 and 33, with musl also 34).  If rlock used
 * sigprocmask, such a signal could end rlock, and rlock could not pass its exact original mask on
 * to the command.
 */

/*
 * Blocks all signals except those that report a crash of rlock itself, such as
 * SIGSEGV, which must still end it.  Writes the set of blocked signals to
 * *blocked, and the mask from before to *old; each may be NULL.
 */
void signal_mask_block_all(sigset_t *blocked, sigset_t *old);

/* Makes a set that contains only this signal, 1 to 64. */
void signal_make_set_of_one(sigset_t *set, int number);

/* Does the same as sigprocmask(2), but also works for the signals that libc uses itself. */
int signal_mask_change(int how, const sigset_t *set, sigset_t *old);

/*
 * A write that fails with EPIPE also sends SIGPIPE, and one that fails with
 * EFBIG sends SIGXFSZ.  That signal is blocked, so it would stay pending, and
 * look as if another process had sent it.  This function removes it.  `error`
 * is the errno of the write.  A signal that was already pending before the
 * write, according to `before`, is kept; before may be NULL.
 */
void signal_discard_after_failed_write(int error, const sigset_t *before);

#endif
