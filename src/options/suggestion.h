/* SPDX-License-Identifier: MIT */
/*
 * suggestion: writes a call of rlock that a message advises, so that the user can paste it into a
 * shell.  It repeats the options of the command line that lead to the lock, such as -u and --prefix.
 *
 * A word that may contain a password, or cannot be printed as it is, is replaced by a placeholder
 * such as URL.  So are the parts of a command that is too long, because a truncated one could name
 * another lock, or lack its --id.
 */
#ifndef RLOCK_SUGGESTION_H
#define RLOCK_SUGGESTION_H

#include <stddef.h>

#include "util/buf.h"
#include "options/config.h"

/* A command of this size fits into a line of the log, after a short sentence. */
#define SUGGESTION_MAX 300

struct suggestion {
	const char	*action;	/* such as "status" */
	const char	*key;		/* without the number from --shard, or NULL */
	const char	*id;		/* the value for --id, or NULL */
	const char	*note;		/* the value for --note, or NULL */
};

/* Appends a word, quoted so that sh, zsh and fish all read it as it is. */
void suggestion_put_word(struct buf *out, const char *word);

/* Writes the command to out[cap], and returns out. */
const char *suggestion_format(const struct config *cfg, struct suggestion s, char *out, size_t cap);
#define SUGGESTION_TEXT(cfg, s) suggestion_format(cfg, s, (char[SUGGESTION_MAX]) {}, SUGGESTION_MAX)

/* Adds the advice "LEAD: COMMAND" to a fault that has none yet.  Always returns -1. */
int suggestion_advise(const struct config *cfg, const char *lead, struct suggestion s,
    struct fault *fault);

/* Like suggestion_advise, for the command "rlock --status KEY".  If `key` is NULL, the command has
 * the placeholder KEY. */
int suggestion_advise_status(const struct config *cfg, const char *lead, const char *key,
    struct fault *fault);

/* Advises looking up the holder's ID with --status.  This is for a user who has tried to choose a
 * holder in another way than with --id. */
int suggestion_advise_id(const struct config *cfg, struct fault *fault);

#endif
