/* SPDX-License-Identifier: MIT */
/*
 * password: reads a password file, and hides passwords from ps(1).  rlock reads the file of
 * --password-file at the start and again at every login: the password may have
 * changed during a long run, and some access tokens are valid only for minutes.
 * config.c chooses between this password, that of the URL, and $REDISCLI_AUTH.
 */
#ifndef RLOCK_PASSWORD_H
#define RLOCK_PASSWORD_H

#include "util/fault.h"

/* Reads the first line of the file into a new string.  Returns 0, or -1 with a
 * FAULT_USAGE. */
int password_read(const char *path, char **password, struct fault *fault);

/*
 * Reads the password file again, for a new login, and returns the password, which the caller has to
 * free.  Returns NULL if the file cannot be read again, for example because it is being replaced,
 * or is a pipe.  The caller then uses the password that was read at the start.
 */
char *password_read_again(const char *path);

/* Overwrites the passwords in a URL from the command line with '*', so that ps(1)
 * does not show them. */
void password_hide_in_url(char *text);

#endif
