/* SPDX-License-Identifier: MIT */
/*
 * floors: counts the rare events that some rules are about.  Such a rule shows nothing unless its
 * event occurs, so -o can demand a number of them.
 */
#ifndef SIM_FLOORS_H
#define SIM_FLOORS_H

enum floor {
	FLOOR_YIELDS,
	FLOOR_YIELDS_IN_OUTAGE,
	FLOOR_LATE,
	FLOOR_LATE_IN_HOLD_BACK,
	FLOOR_LATE_AFTER_RESULT,
	FLOORS
};

void floors_count(enum floor);

/* Read a list of NAME=COUNT, with commas in between.  Returns false if it is not one. */
bool floors_set(const char *list);

/* Print the counts.  Returns whether each has reached its floor. */
bool floors_report(void);

#endif
