/* SPDX-License-Identifier: MIT */
/*
 * signal_names: converts between the names and the numbers of signals.
 */
#ifndef RLOCK_SIGNAL_NAMES_H
#define RLOCK_SIGNAL_NAMES_H

#include <stddef.h>

/*
 * Parses "TERM", "SIGTERM", "term", "15", "RTMIN", "RTMIN+3" or "RTMAX-2".
 * Returns a number from 1 to SIGRTMAX, or -1 if there is no such signal.  0 is
 * not accepted, since kill(2) sends nothing for it.
 */
int signal_parse(const char *text);

/* Writes "SIGTERM", "SIGRTMIN+3", or, for a signal without a name, "signal 99"
 * to out, and returns out.  signal_parse reads the names back. */
const char *signal_name(int number, char *out, size_t cap);
#define SIGNAL_NAME(number) signal_name(number, (char[32]) {}, 32)

#endif
