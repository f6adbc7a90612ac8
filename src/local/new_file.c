/* SPDX-License-Identifier: MIT */
#include "local/new_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "util/system.h"

#ifndef RENAME_NOREPLACE /* musl has neither this flag nor renameat2(2) */
#define RENAME_NOREPLACE 1
#endif

static int
create_with_mode(int dir_fd, const char *name, mode_t mode)
{
	mode_t mask = umask(0);
	int fd = openat(dir_fd, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC | O_NOCTTY,
	    mode);

	umask(mask);
	return fd;
}

static bool
inherits_group(const struct stat *dir)
{
	return (dir->st_mode & S_ISGID) != 0 || dir->st_gid == getegid();
}

/* If the directory has a default ACL, the group bits of a new file's mode only limit the access
 * that this ACL grants. */
static bool
has_default_acl(int dir_fd)
{
	return fgetxattr(dir_fd, "system.posix_acl_default", NULL, 0) > 0;
}

/* Only root can change the owner of a file, and other users can only choose a group that they
 * belong to.  If the file cannot get the directory's group, `mode` would open it to the wrong
 * group, so the file keeps mode 0600. */
static int
create_and_chown(int dir_fd, const char *name, const struct stat *dir, mode_t mode)
{
	uid_t owner = geteuid() == 0 ? dir->st_uid : (uid_t)-1;
	int fd = create_with_mode(dir_fd, name, 0600);

	if (fd == -1)
		return -1;

	if (inherits_group(dir) || fchown(fd, (uid_t)-1, dir->st_gid) == 0 ||
	    has_default_acl(dir_fd))
		(void)fchmod(fd, mode);
	if (fchown(fd, owner, (gid_t)-1) == -1)
		errno = 0;
	return fd;
}

/* Another user who opened the file before the chown would get EACCES, so create the file under a
 * temporary name, and rename it last.  No lock file has a name that begins with a dot. */
static int
create_under_other_name(int dir_fd, const char *name, const struct stat *dir, mode_t mode)
{
	char draft[32];

	snprintf(draft, sizeof(draft), ".new-%" PRIu32, system_random_below(INT32_MAX));
	int fd = create_and_chown(dir_fd, draft, dir, mode);
	if (fd == -1 || syscall(SYS_renameat2, dir_fd, draft, dir_fd, name, RENAME_NOREPLACE) == 0)
		return fd;

	close(fd);
	(void)unlinkat(dir_fd, draft, 0);
	/* Either the name is taken by now, or the file system lacks RENAME_NOREPLACE. */
	return create_and_chown(dir_fd, name, dir, mode);
}

int
new_file_create(int dir_fd, const char *name)
{
	struct stat dir;

	if (fstat(dir_fd, &dir) == -1)
		return -1;
	if ((dir.st_mode & S_IWOTH) != 0)
		return create_with_mode(dir_fd, name, 0666);

	bool is_for_group = (dir.st_mode & S_IWGRP) != 0;
	bool needs_group = is_for_group && !inherits_group(&dir);
	bool needs_owner = geteuid() == 0 && dir.st_uid != 0;
	mode_t mode = is_for_group ? 0660 : 0600;

	/* Avoid a needless chown: systemd's SystemCallFilter may kill rlock for it. */
	if (needs_group || needs_owner)
		return create_under_other_name(dir_fd, name, &dir, mode);
	return create_with_mode(dir_fd, name, mode);
}
