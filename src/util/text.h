/* SPDX-License-Identifier: MIT */
/*
 * text: functions for strings that can contain any byte, such as the name of a lock: read
 * UTF-8, make the text safe for a terminal, compute a checksum, and write a time.
 */
#ifndef RLOCK_TEXT_H
#define RLOCK_TEXT_H

#include <stddef.h>
#include <stdint.h>

/*
 * Returns the length of the UTF-8 character at the beginning of text, or 0 if the first
 * byte does not begin a valid one.  As RFC 3629 demands, overlong forms and surrogates
 * are not valid.  If text ends in a NUL, len may be larger than the text.
 */
size_t text_char_len(const char *text, size_t len);

/* Returns the code point of the first character of text.  char_len is what text_char_len has
 * returned for that character, and must not be 0. */
uint32_t text_code_point(const char *text, size_t char_len);

/* Whether the character controls a terminal, changes the direction of the text, or is invisible. */
bool text_is_control(uint32_t code);

/*
 * Copies text to out.  A line feed, a carriage return and a tab are written as \n, \r and \t, and
 * other control characters (text_is_control) and bytes that are not UTF-8 as \xNN.  A backslash is
 * copied unchanged.  At most cap bytes are written, with a terminating NUL; what does not fit is
 * cut.  Returns the length of the result without the NUL.
 */
size_t text_escape(char *out, size_t cap, const char *text, size_t len);

/* Like text_escape.  *used is set to the number of bytes of text that did fit. */
size_t text_escape_part(char *out, size_t cap, const char *text, size_t len,
    size_t *used);

/* Whether text[at] is the bracket of "##[" or "##vso[".  GitHub Actions and Azure Pipelines take
 * these for the start of a workflow command, anywhere in a line. */
bool text_is_command_bracket(const char *text, size_t at);

/*
 * Copies lines to out, so that a CI runner finds no workflow command in them.  The bracket of "##["
 * or "##vso[" is written as \x5b.  If a line begins with "::" and a letter, even after spaces, the
 * first colon is written as \x3a.  Call this on whole lines, because wrapping or joining texts can
 * form a command.  out needs 2 * len bytes, and gets no NUL.  Returns the length of the result.
 *
 * Metrics and the command's own output do not pass through this function, so they can still
 * contain a workflow command.
 */
size_t text_escape_commands(char *out, const char *text, size_t len);

/* Returns how many bytes of text fit into max bytes if no UTF-8 character is cut in half. */
size_t text_len_fitting_bytes(const char *text, size_t len, size_t max);

/* Returns how many columns of a terminal the text takes after text_escape, as wcwidth(3) counts. */
size_t text_count_columns(const char *text, size_t len);

/* Returns how many bytes of text fit into this many columns. */
size_t text_len_fitting_columns(const char *text, size_t len, size_t columns);

/* Writes ms as seconds ("3.25" for 3250) to out.  Returns out. */
#define TEXT_SECONDS_MAX 24
const char *text_format_seconds(int64_t ms, char out[TEXT_SECONDS_MAX]);
#define TEXT_SECONDS(ms) text_format_seconds(ms, (char[TEXT_SECONDS_MAX]) {})

/* Appends as much as fits to the string in out[cap]. */
void text_append(char *out, size_t cap, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Writes a duration as "3.2 s", "4.5 min", "2.1 h" or "2.0 d", or "no expiry" if ms is -1.
 * Returns out. */
#define TEXT_DURATION_MAX 32
const char *text_format_duration(int64_t ms, char out[TEXT_DURATION_MAX]);
#define TEXT_DURATION(ms) text_format_duration(ms, (char[TEXT_DURATION_MAX]) {})

/* Writes a duration in the syntax of the options, such as "90s" or "366d".  Returns out. */
const char *text_format_exact_duration(int64_t ms, char out[TEXT_DURATION_MAX]);
#define TEXT_EXACT_DURATION(ms) text_format_exact_duration(ms, (char[TEXT_DURATION_MAX]) {})

/* Returns the CRC-32 of gzip and zlib (RFC 1952, section 8).  --shard uses it to choose one of
 * several locks, and a standard checksum lets other programs make the same choice. */
uint32_t text_crc32(const void *data, size_t len);

/* Whether the strings are equal, or both NULL. */
bool text_is_same(const char *a, const char *b);

/* Overwrites a password, so that it does not get into a core dump, and frees its memory.
 * secret may be NULL. */
void text_free_secret(char *secret);

#define TEXT_TIME_MAX_MS INT64_C(253402300799999) /* the end of the year 9999, in ms since 1970 */

/* Writes a time, given in ms since 1970, to out as local time, such as "2026-12-17 08:19:29".
 * Writes "" if the time is negative or after TEXT_TIME_MAX_MS.  Returns out. */
const char *text_format_local_time(int64_t ms, char *out, size_t cap);
#define TEXT_LOCAL_TIME(ms) text_format_local_time(ms, (char[32]) {}, 32)

/* Writes a time, given in ms since 1970, to out as in "2026-12-17T07:19:29.250Z" (RFC 3339).
 * Returns out, or "" if the year does not fit into an int. */
#define TEXT_UTC_MAX 48
const char *text_format_utc(int64_t wall_ms, char out[TEXT_UTC_MAX]);

#endif
