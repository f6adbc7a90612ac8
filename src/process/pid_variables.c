/* SPDX-License-Identifier: MIT */
#include "process/pid_variables.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static char **
find_entry(char **envp, const char *start)
{
	while (*envp != NULL && strncmp(*envp, start, strlen(start)) != 0)
		envp++;
	return envp;
}

void
pid_variables_prepare(struct pid_variables *v, char **envp, pid_t front)
{
	static const char *const names[PID_VARIABLES_COUNT] = { "LISTEN_PID=", "WATCHDOG_PID=" };

	memset(v, 0, sizeof(*v));
	for (size_t i = 0; i < PID_VARIABLES_COUNT; i++) {
		char **entry = find_entry(envp, names[i]);
		char of_front[sizeof(v->entries[0])];

		snprintf(of_front, sizeof(of_front), "%s%d", names[i], (int)front);
		if (*entry != NULL && strcmp(*entry, of_front) == 0)
			*entry = strcpy(v->entries[i], names[i]);
	}

	/* Newer versions of systemd also set LISTEN_PIDFDID, which would still identify rlock.
	 * Remove it: a daemon checks this variable only if it is set. */
	if (v->entries[0][0] != '\0')
		for (char **entry = find_entry(envp, "LISTEN_PIDFDID="); *entry != NULL; entry++)
			entry[0] = entry[1];
}

void
pid_variables_fill(struct pid_variables *v)
{
	char digits[12] = "", *first = digits + sizeof(digits) - 1;

	for (pid_t rest = getpid(); rest > 0; rest /= 10)
		*--first = (char)('0' + rest % 10);

	for (size_t i = 0; i < PID_VARIABLES_COUNT; i++)
		if (v->entries[i][0] != '\0')
			strcpy(strchr(v->entries[i], '=') + 1, first);
}
