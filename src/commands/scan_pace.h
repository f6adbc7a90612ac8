/* SPDX-License-Identifier: MIT */
/*
 * scan_pace: decides how many keys each call of SCAN asks for.  Large calls save round trips to a
 * distant server, but the server answers nobody else during a call.
 *
 * The server does not say how long it has worked.  So a few calls ask for only one key, to time the
 * round trip, and whatever another call takes beyond that counts as the server's work.  A delay in
 * the network then looks like work, which makes the calls smaller and is harmless.
 */
#ifndef RLOCK_SCAN_PACE_H
#define RLOCK_SCAN_PACE_H

#include <stdint.h>

#define SCAN_PACE_KEYS_MIN 1000
#define SCAN_PACE_KEYS_MAX 10000	/* limits the harm of a wrong estimate */

struct scan_pace {
	int64_t	 calls;		/* how many calls of SCAN were answered */
	int64_t	 round_trip_us;	/* the time of the fastest call so far */
	int	 keys;		/* the COUNT of a regular call; a timing call has 1 */
	int	 samples;	/* the regular calls since `keys` was chosen */
	int64_t	 fastest_us;	/* the time of the fastest of these samples */
};

void scan_pace_init(struct scan_pace *p);

/* Returns the COUNT for the next call. */
int scan_pace_count(const struct scan_pace *p);

/* Notes how long a call of SCAN took, including any retries. */
void scan_pace_note(struct scan_pace *p, int64_t took_us);

#endif
