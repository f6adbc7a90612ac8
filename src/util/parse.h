/* SPDX-License-Identifier: MIT */
/*
 * parse: numbers and durations as users write them, independent of the locale.
 * A function with the argument `why` returns 0, or -1 and sets *why to a constant
 * phrase that completes "VALUE ...", such as "is not a duration".
 */
#ifndef RLOCK_PARSE_H
#define RLOCK_PARSE_H

#include <stddef.h>
#include <stdint.h>

/*
 * Parses DIGITS[.DIGITS][ms|s|m|h|d] into milliseconds.  A number without a unit
 * means seconds.  ".5" and "5." are accepted, as by sleep(1); a sign, an
 * exponent, hex digits and blanks are not.  Fractions of a millisecond are
 * rounded up.  More than 2^53 ms is an error.
 */
int parse_duration(const char *text, int64_t *ms, const char **why);

/* Parses a text that consists only of decimal digits.  A value outside [min, max] is an error. */
int parse_count(const char *text, int64_t min, int64_t max, int64_t *value,
    const char **why);

/* Like parse_count, for a text of len bytes, and a caller that does not need the reason.  Returns
 * the number, or -1.  min is at least 0. */
int64_t parse_digits(const char *text, size_t len, int64_t min, int64_t max);

/* Parses the decimal digits at the beginning of *text, and moves *text past them and the blank that
 * has to follow.  Returns 0, or -1 if the text has another form. */
int parse_number_and_blank(const char **text, int64_t *value);

/* The value of a hex digit, upper or lower case; -1 for any other character. */
int parse_hex_digit(char c);

#endif
