/* SPDX-License-Identifier: MIT */
/*
 * section: takes the place of the command if a script holds the lock through a
 * descriptor, and finds its processes for the supervisor.  It has ended when the
 * mark has gone: with the last copy of the descriptor, or by --unlock.
 *
 * Its processes are those with a copy, and their descendants.  rlock acts on the
 * script and its descendants at once, and on the others when a thread has found
 * them.  Once rlock stops the section, it has ended only when all of them have,
 * since the first signal may close the last copy while descendants still work.
 * --unlock cannot take that back.
 */
#ifndef RLOCK_SECTION_H
#define RLOCK_SECTION_H

#include "process/ancestry.h"
#include "process/mark.h"
#include "process/supervisor.h"

/* What the front finds out before it forks the worker. */
struct section_setup {
	struct mark	 mark;
	struct ancestry	 ancestry;
	int		 notes_fd;
};

struct section;

/* Place the mark, and let the supervisor act on this section from now on.  The setup has to outlive
 * it.  Returns NULL and a fault if that fails. */
struct section *section_start(struct supervisor *supervisor, const struct section_setup *setup,
    struct fault *fault);
void section_free(struct section *s);

/* Each background process calls this when the section begins.  It then has no copy of the
 * descriptor, no working directory but /, and keeps no pipe open. */
void section_detach(const struct section_setup *setup);

/* For the front, if the worker has died: kill the processes, and return when
 * none can run any more.  Returns false if some belong to another user. */
bool section_kill_now(const struct section_setup *setup);

#endif
