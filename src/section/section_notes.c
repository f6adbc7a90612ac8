/* SPDX-License-Identifier: MIT */
#include "section/section_notes.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "util/holder_token.h"
#include "section/mark.h"

#define NAME "rlock-section-%" PRId64
#define OWNER " owner="
#define UNLOCKER " unlocker="
#define STOPPING " stopping"
#define ANSWERED " answered"
#define LOST " lost"

int
section_notes_create(int64_t byte, pid_t script, pid_t owner, struct fault *fault)
{
	char name[48];

	snprintf(name, sizeof(name), NAME, byte);
	int fd = memfd_create(name, MFD_CLOEXEC);
	if (fd == -1)
		return fault_set(fault, FAULT_SYSTEM, errno, "cannot create an in-memory file");

	(void)fcntl(fd, F_SETFL, O_APPEND);
	(void)dprintf(fd, "%d\n" OWNER "%d", (int)script, (int)owner);
	return fd;
}

int
section_notes_open(int64_t byte)
{
	char path[40], name[48];

	snprintf(name, sizeof(name), NAME, byte);
	snprintf(path, sizeof(path), "/proc/%d/fd", (int)mark_front(byte));
	DIR *dir = opendir(path);
	if (dir == NULL)
		return -1;

	const struct dirent *entry;
	int fd = -1;
	while (fd == -1 && (entry = readdir(dir)) != NULL) {
		char target[100];
		ssize_t n = readlinkat(dirfd(dir), entry->d_name, target, sizeof(target));
		if (n > 0 && memmem(target, (size_t)n, name, strlen(name)) != NULL)
			fd = openat(dirfd(dir), entry->d_name, O_RDWR | O_APPEND | O_CLOEXEC);
	}

	closedir(dir);
	return fd;
}

void
section_notes_add_token(int fd, const char *token)
{
	(void)dprintf(fd, " %s", token);
}

void
section_notes_add_unlocker(int fd)
{
	(void)dprintf(fd, UNLOCKER "%d", (int)getpid());
}

void
section_notes_add_loss(int fd)
{
	(void)dprintf(fd, LOST);
}

void
section_notes_add_stop(int fd)
{
	(void)dprintf(fd, STOPPING);
}

void
section_notes_add_answer(int fd)
{
	(void)dprintf(fd, ANSWERED);
}

static const char *
find_last(const char *text, const char *word)
{
	const char *last = NULL;

	for (; (text = strstr(text, word)) != NULL; text++)
		last = text;
	return last;
}

void
section_notes_read(int fd, struct section_notes *notes)
{
	char text[sizeof(notes->words)];
	ssize_t n = 0;

	if (fd != -1)
		n = pread(fd, text, sizeof(text) - 1, 0);
	text[n > 0 ? n : 0] = '\0';

	notes->script = atoi(text);
	const char *owner = find_last(text, OWNER);
	notes->owner = owner != NULL ? atoi(owner + strlen(OWNER)) : 0;

	const char *unlocker = find_last(text, UNLOCKER);
	notes->has_waiting_unlock = unlocker != NULL && strstr(unlocker, ANSWERED) == NULL;
	notes->is_stopping = strstr(text, STOPPING) != NULL;
	notes->has_begun = strstr(text, " " TOKEN_PREFIX) != NULL;
	notes->is_lost = strstr(text, LOST) != NULL;
	strcpy(notes->words, text + strcspn(text, " "));
}
