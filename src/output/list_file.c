/* SPDX-License-Identifier: MIT */
#include "output/list_file.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "util/file.h"
#include "util/span.h"

/* The first START_MAX characters of a line show whether --list --metrics has written it. */
#define START_MAX 32

/* A crash can leave NULs in place of a file's text. */
static bool
is_padding(int c)
{
	return c == '\0' || isspace(c);
}

/* Reads the next line that has any text, and stores its start.  Returns false if there is none. */
static bool
read_start_of_line(FILE *file, char start[START_MAX + 1])
{
	size_t len = 0;
	int c;

	while ((c = getc_unlocked(file)) != EOF && is_padding(c))
		continue;

	for (; c != EOF && c != '\n' && c != '\0'; c = getc_unlocked(file))
		if (len < START_MAX)
			start[len++] = (char)c;
	start[len] = '\0';
	return len > 0;
}

/* Has --list --metrics written this line?  The metrics that a run writes have none of these
 * prefixes.  A later version may add metrics to the list, so if rlock compared whole names, it
 * would refuse that version's file after a downgrade. */
static bool
is_line_of_list(struct span line)
{
	if (span_begins_with(line, "# HELP ") || span_begins_with(line, "# TYPE "))
		line = span_skip(line, strlen("# HELP "));

	return span_begins_with(line, "rlock_lock_") || span_begins_with(line, "rlock_job_") ||
	    span_begins_with(line, "rlock_jobs") || span_begins_with(line, "rlock_list_");
}

static int
refuse_unreadable(struct fault *fault)
{
	return fault_set_advised(fault, FAULT_SYSTEM, "make it readable, or remove it",
	    "cannot read it to check that it has only a list: %s", strerror(errno));
}

static int
check_has_only_list(const char *path, struct fault *fault)
{
	FILE *file = fopen(path, "re");
	char start[START_MAX + 1];
	int status = 0;

	if (file == NULL)
		return errno == ENOENT ? 0 : refuse_unreadable(fault);

	while (status == 0 && read_start_of_line(file, start))
		if (!is_line_of_list(span_from_text(start)))
			status = fault_set_advised(fault, FAULT_SYSTEM,
			    "give the list a file of its own, or remove this one",
			    "it has text that --list did not write, and the list would erase it");
	if (ferror(file))
		status = refuse_unreadable(fault);

	fclose(file);
	return status;
}

int
list_file_replace(const char *path, const struct buf *list, struct fault *fault)
{
	struct stat st;

	/* file_replace refuses any other type of file, and opening a FIFO would block. */
	if (lstat(path, &st) == 0 && S_ISREG(st.st_mode) && check_has_only_list(path, fault) == -1)
		return -1;
	return file_replace(path, list, fault);
}
