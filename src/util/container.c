/* SPDX-License-Identifier: MIT */
#include "util/container.h"

#include <string.h>
#include <unistd.h>

#include "util/parse.h"
#include "util/process_table.h"

#define INITS "docker-init podman-init catatonit dumb-init tini tini-static"
#define CLIENTS "docker docker-compose"
/* container_has_client_under runs while the command is being stopped, so it reads at most this many
 * processes. */
#define SEARCHED_MAX 16

static bool
is_one_of(struct process p, const char *names)
{
	return parse_is_one_of(p.name, strlen(p.name), names);
}

bool
container_ends_with_this_process(void)
{
	if (getpid() == 1)
		return true;
	return getppid() == 1 && process_table_is_available() && is_one_of(process_read(1), INITS);
}

bool
container_has_client_under(pid_t root)
{
	struct process_table t = process_table_read_tree(root, SEARCHED_MAX);
	bool found = false;

	for (size_t i = 0; i < t.count; i++)
		found |= is_one_of(t.processes[i], CLIENTS);
	process_table_free(&t);
	return found;
}
