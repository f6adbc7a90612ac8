/* SPDX-License-Identifier: MIT */
/*
 * section: takes the place of the command if a script holds the lock through a descriptor, and
 * finds the section's processes for the supervisor.  A section ends when its mark is gone, because
 * the last copy of the descriptor was closed or --unlock was called.
 *
 * The section consists of the processes that have a copy, and their descendants.  rlock signals the
 * script and its descendants at once, and other processes as a search thread finds them.  A section
 * that rlock is stopping ends only when all its processes have exited, even after --unlock, because
 * the first signal may close the last copy while descendants are still working.
 */
#ifndef RLOCK_SECTION_H
#define RLOCK_SECTION_H

#include "process/supervisor.h"
#include "section/ancestry.h"
#include "section/mark.h"

/* What the front finds out before it forks the worker. */
struct section_setup {
	struct mark	 mark;
	struct ancestry	 ancestry;
	int		 notes_fd;
};

struct section;

/* Place the mark, and let the supervisor act on this section from now on.  *setup has to outlive
 * the section.  Returns NULL and a fault on failure. */
struct section *section_start(struct supervisor *supervisor, const struct section_setup *setup,
    struct fault *fault);
void section_free(struct section *s);

/* The front and the worker each call this when the section begins.  It closes their copies of the
 * descriptor, closes stderr if that is a pipe, and changes to /. */
void section_detach(const struct section_setup *setup);

/* For the front, if the worker has died: send SIGKILL to all of the section's processes that /proc
 * shows.  Returns false if that is not permitted for one of them; a hidden one goes unnoticed. */
bool section_kill_now(const struct section_setup *setup);

#endif
