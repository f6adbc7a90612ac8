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

/* Call this when a server has answered.  If no URL is set, it tells a person at a terminal that
 * rlock uses the default server, once in each process. */
void notices_note_answer(const struct config *cfg);

#endif
