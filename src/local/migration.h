/* SPDX-License-Identifier: MIT */
/*
 * migration: reads the local locks of format 1, whose default directory is /run/lock/rlock,
 * /var/lock/rlock or /tmp/rlock.  A record of --once or --min-hold there counts until it expires.
 *
 * Any user may own these directories, so rlock only reads them, and leaves out a directory or a
 * file that it cannot use.
 */
#ifndef RLOCK_MIGRATION_H
#define RLOCK_MIGRATION_H

#include <stddef.h>

#include "util/fault.h"
#include "local/directory.h"
#include "local/lockfile.h"
#include "local/record.h"

#define MIGRATION_DIRECTORIES 3

struct migrated_record {
	int		 entry;
	struct record	 record;
};

/* A struct of zeros has no records. */
struct migration {
	struct migrated_record	*records;
	size_t			 count;
};

/* Adds the unexpired records of the lock `key` to *m, except those that `current` repeats or
 * replaces.  `current` is the lock's file in the default directory, and is not open if there is
 * none.  Returns 0, or -1 and a fault. */
int migration_read(struct migration *m, struct lockfile *current, const char *key,
    struct fault *fault);
void migration_destroy(struct migration *m);

/* Opens the nth default directory of format 1, counting from 0.  Returns 0, 1 if it is missing or
 * cannot be used, or -1 and a fault. */
int migration_open_directory(struct directory *d, size_t n, struct fault *fault);

#endif
