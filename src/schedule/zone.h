/* SPDX-License-Identifier: MIT */
/*
 * zone: the offset from UTC in a time zone, which need not be that of this
 * process.  The C library does the work.
 */
#ifndef RLOCK_ZONE_H
#define RLOCK_ZONE_H

#include <limits.h>
#include <stdint.h>

#define ZONE_LABEL_MAX	64
#define ZONE_TIME_MAX	48

/* Only zone.c uses the fields. */
struct zone {
	char	**saved_environ;
	char	*own_environ[2];
	char	 setting[PATH_MAX];
};

/* A time zone is named as in TZ: "Europe/Berlin", "EST5EDT,M3.2.0,M11.1.0" or a path. */
bool zone_is_known(const char *name);

/* Is the time zone known, and named after a place, such as Europe/Berlin? */
bool zone_is_known_place(const char *name);

/* Switches the process to this time zone, or returns false if the zone is unknown.  This replaces
 * `environ`, so do not use the environment until zone_leave. */
bool zone_enter(struct zone *z, const char *name);
void zone_leave(const struct zone *z);

/* Returns by how many seconds local time is ahead of UTC at the time `at` (seconds since 1970), in
 * the current time zone of this process.  The result is a multiple of 60. */
int64_t zone_offset(int64_t at);

/* Writes a name for the time zone that people and other hosts understand.  For a file that is
 * neither in tzdata nor a link to it, writes the abbreviation in effect at at_ms, such as "CET". */
void zone_write_label(const char *name, int64_t at_ms, char out[ZONE_LABEL_MAX]);

/* Writes a time such as "2026-12-17 02:00 CET", or "-" if ms is negative or too large, and returns
 * out.  If `name` is NULL or unknown, uses the time zone of this process, or UTC if that is
 * unknown, too. */
const char *zone_format_minute(const char *name, int64_t ms, char out[ZONE_TIME_MAX]);
#define ZONE_MINUTE(name, ms) zone_format_minute(name, ms, (char[ZONE_TIME_MAX]) {})

#endif
