/* SPDX-License-Identifier: MIT */
#include "process/program.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINE_SIZE 257 /* the kernel reads 256 bytes of a script */

char *
program_find_in(const char *path, const char *name)
{
	const char *directory = path, *end;
	struct stat st;
	char *file;

	for (; strchr(name, '/') == NULL; directory = end + 1) {
		end = directory + strcspn(directory, ":");
		const char *dot = end == directory ? "." : "";
		int len =
		    asprintf(&file, "%.*s%s/%s", (int)(end - directory), directory, dot, name);
		if (len == -1)
			return NULL;

		if (access(file, X_OK) == 0 && stat(file, &st) == 0 && S_ISREG(st.st_mode))
			return file;
		free(file);
		if (*end == '\0')
			break;
	}
	return strdup(name);
}

char *
program_find(const char *name)
{
	const char *path = getenv("PATH");

	return program_find_in(path != NULL ? path : "/bin:/usr/bin", name);
}

/* Returns whether the program exists.  `line` is empty if its file cannot be read. */
static bool
read_first_line(const char *name, char line[LINE_SIZE])
{
	char *path = program_find(name);
	struct stat st;
	FILE *file = NULL;
	bool exists = path != NULL && strchr(path, '/') != NULL && stat(path, &st) == 0 &&
	    S_ISREG(st.st_mode);

	line[0] = '\0';
	if (exists)
		file = fopen(path, "re");
	if (file != NULL) {
		if (fgets(line, LINE_SIZE, file) == NULL)
			line[0] = '\0';
		fclose(file);
	}

	free(path);
	return exists;
}

static bool
is_crlf_script(const char *line)
{
	return strncmp(line, "#!", 2) == 0 && strchr(line, '\r') != NULL;
}

bool
program_exists(const char *name)
{
	char line[LINE_SIZE];

	return read_first_line(name, line);
}

bool
program_has_crlf(const char *name)
{
	char line[LINE_SIZE];

	return read_first_line(name, line) && is_crlf_script(line);
}

bool
program_explain_missing(const char *name, struct fault *fault)
{
	char line[LINE_SIZE];
	const char *interpreter = line + 2;

	if (!read_first_line(name, line))
		return false;

	if (is_crlf_script(line))
		fault_set_advised(fault, FAULT_NOENT, "convert it with dos2unix",
		    "cannot run %.200s: it has Windows line endings, so the interpreter's name ends in a carriage return",
		    name);
	else if (strncmp(line, "#!", 2) == 0) {
		interpreter += strspn(interpreter, " \t");
		fault_set(fault, FAULT_NOENT, 0,
		    "cannot run %.150s: its interpreter %.*s was not found", name,
		    (int)strcspn(interpreter, " \t\n"), interpreter);
	} else
		fault_set_advised(fault, FAULT_NOENT, "was it built for another system?",
		    "cannot run %.200s: it exists, but its loader was not found", name);
	return true;
}
