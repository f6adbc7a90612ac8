/* SPDX-License-Identifier: MIT */
/*
 * password: reads passwords from files, and keeps them out of ps(1) and of
 * messages.  rlock reads a password file at the start and again at every login:
 * the password may have changed during a long run, and some access tokens are
 * valid only for minutes.
 */
#ifndef RLOCK_PASSWORD_H
#define RLOCK_PASSWORD_H

#include <stddef.h>
#include <stdint.h>

#include "util/fault.h"

/* Returns the first line of the file, which the caller has to free, or NULL and a fault.  wait_ms
 * is as for text_file_read.  The fault shows the path only if the path is clearly not the password
 * itself. */
char *password_read(const char *path, int64_t *wait_ms, struct fault *fault);

/*
 * Reads the password file again, for a new login, and returns the password, which the caller has to
 * free.  Returns NULL if the file cannot be read again, for example because it is being replaced,
 * or is a pipe.  The caller then uses the password that was read at the start.
 */
char *password_read_again(const char *path);

/* *fault says that a server has refused `password`.  If the password begins or ends with a blank or
 * a quote, says so in the fault's advice. */
void password_add_hint(const char *password, struct fault *fault);

/* A user may give a secret where a path belongs, and then no message may show that path.  These
 * functions say whether `path` could be a private key, or a URL without a scheme, such as
 * //:PASSWORD@HOST or //HOST:PORT.  A path that exists is neither. */
bool password_path_may_be_key(const char *path);
bool password_path_may_be_url(const char *path);

/* Overwrites the passwords in one or more URLs with '*'.  The URLs may be
 * malformed. */
void password_hide_in_url(char *text);

/* One wrong character in a URL can make its password part of a path or a name.  Overwrites all that
 * follows "password=" with '*'.  Also overwrites the login in /USER:PASSWORD@..., unless the first
 * component of that path exists as a file. */
void password_hide_in_path(char *path);

/* Copies the beginning of a word from the command line or the environment to
 * out, for a message.  If it is a URL in the wrong place, its password is
 * hidden.  Returns out. */
#define PASSWORD_QUOTE_MAX 201
const char *password_safe_quote(const char *word, char out[PASSWORD_QUOTE_MAX]);
#define PASSWORD_SAFE(word) password_safe_quote(word, (char[PASSWORD_QUOTE_MAX]) {})

#endif
