/* SPDX-License-Identifier: MIT */
/*
 * tls_file: the text of a file with certificates or a key.  A regular file can be read again, so
 * that a long run sees renewed certificates.  A pipe is read only once.  This needs no OpenSSL.
 */
#ifndef RLOCK_TLS_FILE_H
#define RLOCK_TLS_FILE_H

#include "util/buf.h"
#include "util/fault.h"

struct tls_file {
	const char	*option;	/* such as "option --tls-cert", for messages */
	const char	*path;		/* NULL: the option was not given */
	struct buf	 text;
	int		 error;		/* the errno value if there is no text, or 0 */
};

/* Read the file for the first time.  This waits for the writer of a pipe.  path may be NULL. */
void tls_file_read(struct tls_file *f, const char *option, const char *path);

/* Read the file again if it is a regular file.  Returns whether it has another text now.  If it
 * cannot be read, f keeps its text. */
bool tls_file_reread(struct tls_file *f);

bool tls_file_contains(const struct tls_file *f, const char *text);

/* Set a FAULT_USAGE that names the option and the file, and then says `why`.  `advice` may be NULL.
 * The file's name is left out if it looks as if the user has given a private key in its place.
 * Returns -1. */
int tls_file_fault(const struct tls_file *f, const char *why, const char *advice,
    struct fault *fault);

/* If the file could not be read, or is not in PEM format, set a fault with tls_file_fault, and
 * return -1.  Otherwise return 0. */
int tls_file_check(const struct tls_file *f, struct fault *fault);

#endif
