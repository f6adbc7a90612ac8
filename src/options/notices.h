/* SPDX-License-Identifier: MIT */
/*
 * notices: warns about options that are valid, but may not do what the user expects.
 */
#ifndef RLOCK_NOTICES_H
#define RLOCK_NOTICES_H

#include "options/config.h"

/* Prints cfg->warnings, and warns about settings that are less safe than they seem, such as
 * --tls-insecure.  With -v, also says where the URL comes from. */
void notices_print(const struct config *cfg);

/* A server has answered.  If the user has named none, tells a person at a terminal so, once in each
 * process. */
void notices_note_answer(const struct config *cfg);

#endif
