/* SPDX-License-Identifier: MIT */
#include "local/local_status.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "local/lockfile.h"

static int
add_holder(struct lock_status *s, const struct record *r, int entry,
    int64_t left_ms)
{
	(void)lock_status_set_mode(s, r->kind);
	strcpy(s->type, "file");
	return lock_status_add_holder(s, r->text, left_ms,
	    r->kind[0] == 'j' ? entry : -1);
}

static int
read_holders_and_marker(const struct lockfile *f, struct lock_status *s)
{
	struct record r;
	bool taken, endless = false;
	int64_t left_ms;
	int entry = 0;

	while ((entry = lockfile_next_possible_record(f, entry,
		    LOCKFILE_NESTED_END)) != -1) {
		lockfile_read_record(f, entry, &r);
		taken = r.state == RECORD_HELD &&
		    lockfile_next_claimed_by_other(f, entry, entry + 1) ==
			entry;
		if (taken && add_holder(s, &r, entry, -1) == -1)
			return -1;
		endless = endless || taken;
		left_ms = record_left_ms(&r);
		if (r.state == RECORD_MIN_HOLD && left_ms > 0) {
			if (add_holder(s, &r, entry, left_ms) == -1)
				return -1;
			if (left_ms > s->left_ms)
				s->left_ms = left_ms;
		}
		entry++;
	}
	if (endless)
		s->left_ms = -1;
	lockfile_read_record(f, LOCKFILE_DONE, &r);
	if (r.state == RECORD_DONE && record_left_ms(&r) > 0)
		lock_status_set_once_marker(s, r.text, record_left_ms(&r));
	return 0;
}

static int
read_status_in_directory(const struct directory *dir, const char *name,
    struct lock_status *s, struct fault *fault)
{
	struct lockfile f;
	int status;

	lock_status_init(s);
	status = lockfile_open(&f, dir, name, false, fault);
	if (status != 0)
		return status == 1 ? 0 : -1;
	status = read_holders_and_marker(&f, s);
	lockfile_close(&f);
	return status == 0 ? 0 : fault_set_no_memory(fault);
}

/* Reads the status of a lock on this host (-u local:) from its file.  If there is no file, the lock
 * is free. */
int
local_status_read(const struct directory *dir, const char *name,
    struct lock_status *s, struct fault *fault)
{
	struct directory older;
	int status = read_status_in_directory(dir, name, s, fault);

	/* By default, lock files are in /run/rlock if it exists, and otherwise in /tmp.  So a run
	 * that began before /run/rlock was created may hold the lock in /tmp.  Look there too, and
	 * ignore errors. */
	if (status == 0 && s->holder_count == 0 && !s->done &&
	    directory_open_tmp_fallback(dir, &older)) {
		(void)read_status_in_directory(&older, name, s, NULL);
		directory_close(&older);
	}
	return status;
}
