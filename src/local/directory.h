/* SPDX-License-Identifier: MIT */
/*
 * directory: find and check the directory in which the locks of this host are
 * files.  By default it is one that all users of the host share, whatever their
 * environment says, so that a cron job and a command in a login shell use the same lock.
 * The user can also name another directory.
 */
#ifndef RLOCK_DIRECTORY_H
#define RLOCK_DIRECTORY_H

#include <stdbool.h>
#include <stddef.h>

#include "util/fault.h"

#define DIRECTORY_NAME_MAX	255	/* bytes of a file's name */
#define DIRECTORY_KEY_MAX	4000	/* bytes of a lock's name, with prefix */

struct directory {
	int		 fd;		/* -1: not open */
	char		*path;
	const char	*prefix;	/* with which the names of lock files
					 * begin; may be "" */
	bool		 is_default;	/* the user has not named a directory */
	bool		 shared;	/* every user may create files in it */
};

/*
 * Opens path, which is created with mode 0700 if it does not exist.  If path is
 * NULL, opens /run/rlock or, if that does not exist, /tmp, where the names of
 * lock files begin with "rlock:".
 *
 * Returns 0, or -1 and a fault: FAULT_UNAVAILABLE if other users could delete
 * lock files in it, or if path is a symbolic link, which another user may have
 * made; FAULT_REFUSED if the permissions are missing; FAULT_SYSTEM otherwise.
 */
int directory_open(struct directory *d, const char *path, struct fault *fault);
void directory_close(struct directory *d);

/* Opens the directory again, in case it was replaced, or /run/rlock was created.
 * Returns 0, or -1 and a fault; *d is then unchanged. */
int directory_reopen(struct directory *d, struct fault *fault);

/* Whether d->path still leads to the directory that is open. */
bool directory_is_current(const struct directory *d);

/*
 * Whether /run/rlock was created after /tmp was opened as the default.  Then
 * there may be locks in both.  To exclude each other, a run that has taken a
 * lock in /tmp calls this function afterwards, and a run that wants one in
 * /run/rlock looks into /tmp first (directory_open_older).  So at least one of
 * two such runs notices the other.
 */
bool directory_default_has_changed(const struct directory *d);

/* Opens /tmp, if dir is /run/rlock.  Otherwise, or if that fails, returns
 * false. */
bool directory_open_older(const struct directory *dir,
    struct directory *older);

/* Whether the locks are in a /tmp that only this systemd service sees
 * (PrivateTmp=yes), so that they do not exclude other programs. */
bool directory_default_in_private_tmp(void);

/*
 * Writes the name of the file for the lock `key` to out[DIRECTORY_NAME_MAX +
 * 1]: the prefix of the directory, and the key, in which all characters but
 * letters, digits and ".:_-@+=," are percent-encoded.  A long name is cut and
 * ends in a checksum of the whole key.
 */
void directory_file_name(const struct directory *d, const char *key, char *out);

/* Fills in a fault about a system call that has failed for the file or
 * directory `what`.  The code of the fault is FAULT_REFUSED if permissions are
 * missing.  Returns -1. */
int directory_set_fault(struct fault *fault, int error, const char *what);

#endif
