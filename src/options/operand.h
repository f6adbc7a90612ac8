/* SPDX-License-Identifier: MIT */
/*
 * operand: reads the arguments of a verb such as --status that are not options.
 */
#ifndef RLOCK_OPERAND_H
#define RLOCK_OPERAND_H

#include "options/config.h"

/* Stores a KEY, a PATTERN, a FILE or a NUMBER, whichever cfg->verb takes next.  Returns 0, or -1 and
 * a fault. */
int operand_store(struct config *cfg, const char *operand, struct fault *fault);

/* Returns the number of the descriptor that the word names, or -1 if it is not such a number. */
int operand_descriptor_number(const char *word);

#endif
