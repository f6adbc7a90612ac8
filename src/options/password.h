/* SPDX-License-Identifier: MIT */
/*
 * password: which password is used for a server.  rlock reads the file of
 * --password-file at the start and again at every login: the password may have
 * changed during a long run, and some access tokens are valid only for minutes.
 */
#ifndef RLOCK_PASSWORD_H
#define RLOCK_PASSWORD_H

#include "util/fault.h"
#include "options/config.h"

/* Sets the passwords of a server.  --password-file replaces the password in the
 * URL.  REDISCLI_AUTH is used only if there is neither.  Returns 0, or -1 and a
 * fault. */
int password_set_for_server(const struct config *cfg, struct endpoint *ep,
    struct fault *fault);

/*
 * Reads the file again, for a new login.  Returns NULL if that is not possible,
 * for example because somebody is just replacing the file, or because it is a
 * pipe.  The caller then uses the password that it has.
 */
char *password_read_again(const char *path);

/* Overwrites the passwords in a URL from the command line with '*', so that ps(1)
 * does not show them. */
void password_hide_in_url(char *text);

#endif
