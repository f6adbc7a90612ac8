/* SPDX-License-Identifier: MIT */
#include "section/pid_range.h"

#include "util/process_table.h"

#define FIRST_AFTER_WRAP 300 /* RESERVED_PIDS in the kernel */

/* The newest ID can also drop without a wrap, as when a process is restored from a checkpoint.
 * Trying millions of IDs would then delay a signal by seconds. */
#define IDS_BEFORE_WRAP_MAX 32768

/* Returns the limit at which the range wraps around, or 0 if it does not. */
static pid_t
wrap_limit(struct pid_range r)
{
	if (r.to >= r.from || r.to < FIRST_AFTER_WRAP)
		return 0;

	pid_t limit = process_pid_limit();
	return r.from <= limit && limit - r.from <= IDS_BEFORE_WRAP_MAX ? limit : 0;
}

bool
pid_range_has(struct pid_range r, pid_t pid)
{
	if (wrap_limit(r) != 0)
		return pid > r.from || (pid >= FIRST_AFTER_WRAP && pid <= r.to);
	return r.from > 0 && pid > r.from && pid <= r.to;
}

pid_t
pid_range_next(struct pid_range *r)
{
	pid_t limit = wrap_limit(*r), next = r->from + 1;

	if (limit == 0 && !pid_range_has(*r, next))
		return 0;

	r->from = limit != 0 && next >= limit ? FIRST_AFTER_WRAP : next;
	return r->from;
}
