/* SPDX-License-Identifier: MIT */
#include "local/depth.h"

/* The range of the flags is this large because the depth grows without a limit if each run starts
 * the next one before it ends. */
#define FLAGS_END (INT64_C(1) << 60)

static int64_t
flag_of(int entry, int64_t depth)
{
	return LOCKFILE_DEPTH_FLAGS + depth * LOCKFILE_NESTED_MAX + (entry - LOCKFILE_FIRST_NESTED);
}

int
depth_set(const struct lockfile *f, int entry, int64_t depth, struct fault *fault)
{
	return lockfile_set_flag(f, flag_of(entry, depth), fault);
}

void
depth_clear(const struct lockfile *f, int entry, int64_t depth)
{
	lockfile_clear_flag(f, flag_of(entry, depth));
}

bool
depth_next(struct lockfile *f, struct depth_walk *w)
{
	int64_t at = lockfile_next_flag_of_other(f, LOCKFILE_DEPTH_FLAGS + w->next, FLAGS_END);

	if (at == -1)
		return false;

	at -= LOCKFILE_DEPTH_FLAGS;
	w->depth = at / LOCKFILE_NESTED_MAX;
	w->entry = LOCKFILE_FIRST_NESTED + (int)(at % LOCKFILE_NESTED_MAX);
	w->next = at + 1;
	return true;
}
