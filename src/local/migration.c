/* SPDX-License-Identifier: MIT */
#include "local/migration.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "util/array.h"

/* A directory or file could not be opened because of `why`.  Returns 1, which means that it is left
 * out.  But if this process only lacks descriptors or memory, the file may have a record that
 * counts, so this returns -1 and a fault. */
static int
leave_out_or_fail(const struct fault *why, struct fault *fault)
{
	int error = why->saved_errno; /* 0 after fault_set_no_memory */
	bool is_shortage = error == EMFILE || error == ENFILE || error == ENOMEM || error == 0;

	if (why->code != FAULT_SYSTEM || !is_shortage)
		return 1;
	*fault = *why;
	return -1;
}

int
migration_open_directory(struct directory *d, size_t n, struct fault *fault)
{
	static const char *const paths[MIGRATION_DIRECTORIES] = { "/run/lock/rlock",
		"/var/lock/rlock", "/tmp/rlock" };
	struct fault why;

	*d = (struct directory) { .prefix = "" };
	int status = directory_open_existing(d, paths[n], O_NOFOLLOW, &why);
	if (status != -1)
		return status;

	directory_close(d);
	return leave_out_or_fail(&why, fault);
}

/* Does r make `old`, a record of the same entry, obsolete?  Of two successes, the later one counts,
 * even if it expires sooner, as it can after --force.  The text of a success begins with the time
 * at which it ended. */
static bool
replaces(const struct record *r, const struct record *old)
{
	if (r->state != old->state)
		return false;
	if (r->state == RECORD_DONE)
		return strtoll(r->text, NULL, 10) >= strtoll(old->text, NULL, 10);
	return r->until_wall_ms >= old->until_wall_ms;
}

/* Is `old` obsolete because of a record in *m or in the file `current`?  /var/lock is usually a
 * link to /run/lock, so *m may even have the same record already. */
static bool
is_replaced(const struct migration *m, struct lockfile *current, const struct migrated_record *old)
{
	struct record r;

	for (size_t i = 0; i < m->count; i++)
		if (m->records[i].entry == old->entry &&
		    replaces(&m->records[i].record, &old->record))
			return true;

	if (current->fd == -1)
		return false;
	lockfile_read_record(current, old->entry, &r);
	return replaces(&r, &old->record);
}

static int
add_records(struct migration *m, struct lockfile *current, struct lockfile *f, struct fault *fault)
{
	struct migrated_record old = { .entry = -1 };

	while ((old.entry = lockfile_next_record(f, old.entry + 1, LOCKFILE_DONE + 1)) != -1) {
		lockfile_read_record(f, old.entry, &old.record);
		if (record_left_ms(&old.record) == 0 || is_replaced(m, current, &old))
			continue;

		struct migrated_record *added = ARRAY_APPEND(m->records, m->count);
		if (added == NULL)
			return fault_set_no_memory(fault);
		*added = old;
	}
	return lockfile_check_reads(f, fault);
}

int
migration_read(struct migration *m, struct lockfile *current, const char *key, struct fault *fault)
{
	struct directory dir;
	struct lockfile f;
	struct fault why;
	int status = 0;

	for (size_t n = 0; n < MIGRATION_DIRECTORIES && status != -1; n++) {
		status = migration_open_directory(&dir, n, fault);
		if (status != 0)
			continue;

		status = lockfile_open(&f, &dir, key, false, &why);
		if (status == 0)
			status = add_records(m, current, &f, fault);
		else if (status == -1)
			status = leave_out_or_fail(&why, fault);

		lockfile_close(&f);
		directory_close(&dir);
	}
	return status == -1 ? -1 : 0;
}

void
migration_destroy(struct migration *m)
{
	free(m->records);
	*m = (struct migration) { 0 };
}
