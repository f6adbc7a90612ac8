/* SPDX-License-Identifier: MIT */
/*
 * clean: removes what editors, .env files and web pages add to a value, and
 * describes what cannot be removed because it might be meant.  The functions
 * that return a span return a part of their argument.
 */
#ifndef RLOCK_CLEAN_H
#define RLOCK_CLEAN_H

#include <stdint.h>

#include "util/span.h"

/* Drops line ends and byte order marks at both edges.  This is for values in
 * which any other character may be meant: names, paths and passwords. */
struct span clean_line(struct span text);

/* Like clean_line, but also drops spaces and tabs, including no-break and invisible spaces. */
struct span clean_blanks(struct span text);

/* Like clean_blanks, but also drops quotes around the whole text, and the whitespace just inside
 * them.  This is for values that never have quotes or whitespace at an edge: numbers, durations,
 * words and URLs. */
struct span clean_word(struct span text);

/* If the text is in quotes, returns exactly what is between them. */
struct span clean_quotes(struct span text);

/* Takes the first URL from a list, and returns it as clean_word would.  Blanks
 * and commas separate URLs only if another URL follows them.  The list is empty
 * after the last URL. */
struct span clean_next_url(struct span *list);

/* If the text has a blank or a quote at an edge, or a carriage return or a byte
 * order mark anywhere, returns true and writes a phrase such as "ends with a
 * space" to out.  The phrase shows nothing else of the text. */
#define CLEAN_PHRASE_MAX 64
bool clean_describe_leftover(struct span text, char out[CLEAN_PHRASE_MAX]);

/* Returns the code point of the first character that is not ASCII, or 0. */
uint32_t clean_find_non_ascii(struct span text);

#endif
