/* SPDX-License-Identifier: MIT */
/*
 * parse: numbers and durations as users write them, independent of the locale.
 * A function with the argument `why` returns 0, or -1 and a fault whose cause
 * completes "VALUE ...", such as "is not a duration".
 */
#ifndef RLOCK_PARSE_H
#define RLOCK_PARSE_H

#include <stddef.h>
#include <stdint.h>

#include "util/fault.h"

/*
 * Parses a duration into milliseconds: a number of seconds, or a text as Go
 * ("1h30m"), systemd ("1h 30min") or ISO 8601 ("PT1H30M") writes it.  Case does
 * not matter, but "5M", months and years are refused.  ".5" and "5." are
 * numbers, as for sleep(1).  Fractions of a millisecond are rounded up.  More
 * than 2^53 ms is an error.
 */
int parse_duration(const char *text, int64_t *ms, struct fault *why);

/* Parses a text that consists only of decimal digits.  A value outside [min, max] is an error. */
int parse_count(const char *text, int64_t min, int64_t max, int64_t *value,
    struct fault *why);

/* Like parse_count, for a text of len bytes, and a caller that does not need the reason.  Returns
 * the number, or -1.  min is at least 0. */
int64_t parse_digits(const char *text, size_t len, int64_t min, int64_t max);

/* Parses the decimal digits at the beginning of *text, and moves *text past them and the blank that
 * has to follow.  Returns 0, or -1 if the text has another form. */
int parse_number_and_blank(const char **text, int64_t *value);

/* Whether the len bytes of text are one of `words`, which are separated by
 * blanks.  Case does not matter. */
bool parse_is_one_of(const char *text, size_t len, const char *words);

/* Returns 1 for yes, true, on or 1, and 0 for their opposites; otherwise -1. */
int parse_yes_or_no(const char *text, size_t len);

/* The value of a hex digit, upper or lower case; -1 for any other character. */
int parse_hex_digit(char c);

/* The value of the two hex digits with which text begins, or -1.  Reads nothing after a NUL. */
int parse_hex_byte(const char *text);

#endif
