/* SPDX-License-Identifier: MIT */
/*
 * new_file: creates a lock file for the users who may write to its directory, whatever the umask.
 * Lock files are never deleted, so a stricter mode would lock those users out for good.  With a
 * looser mode, any other user could hold the lock, or store a success for --once.
 */
#ifndef RLOCK_NEW_FILE_H
#define RLOCK_NEW_FILE_H

/* Returns a descriptor of the empty file, or -1 with errno (EEXIST if the name is taken). */
int new_file_create(int dir_fd, const char *name);

#endif
