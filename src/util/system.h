/* SPDX-License-Identifier: MIT */
/*
 * clock: the time, in milliseconds.  A name that ends in _at is a point in time
 * on CLOCK_BOOTTIME, which continues to count while the machine is suspended,
 * as the clock of the server does.  A name that ends in _ms is a length of
 * time, or, as in started_ms, a time of the wall clock in ms since 1970.  The
 * wall clock can be set back or forward, so it is only used for times that
 * people read, for comparing it with the server's clock (--doctor), and for
 * local locks after a reboot, which resets CLOCK_BOOTTIME.
 */
#ifndef RLOCK_SYSTEM_H
#define RLOCK_SYSTEM_H

#include <stdint.h>

#define CLOCK_NEVER INT64_MAX	/* later than every point in time */

/* The present time on CLOCK_BOOTTIME, in ms since the machine has booted, rounded down. */
int64_t clock_now(void);

/* The present time of the wall clock, in ms since 1970 UTC. */
int64_t clock_wall_ms(void);

/* Writes a time of the wall clock to out, in UTC and the format of RFC 3339,
 * with milliseconds.  Returns out, or "" if the year does not fit into an int. */
#define CLOCK_UTC_MAX 48
const char *clock_format_utc(int64_t wall_ms, char out[CLOCK_UTC_MAX]);

/* Returns at + ms, or CLOCK_NEVER if the sum overflows; ms >= 0. */
int64_t clock_add(int64_t at, int64_t ms);

#endif
