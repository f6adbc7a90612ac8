/* SPDX-License-Identifier: MIT */
/*
 * script: the texts of the Lua scripts in src/scripts, and the codes that they return.  The
 * build makes the strings from the .lua files.  Each of these files begins with a description
 * of its keys, arguments and answers.
 */
#ifndef RLOCK_SCRIPT_H
#define RLOCK_SCRIPT_H

/*
 * The first element of the answer of each script, except for status.lua.  In the scripts, these
 * names are written without SCRIPT_, and the build replaces them by the numbers.
 */
enum script_code {
	SCRIPT_OK = 0,		/* the lock was acquired, renewed or released */
	SCRIPT_HELD = 1,	/* somebody else holds the lock, or is next in the queue */
	SCRIPT_FREE = 2,	/* nobody holds the lock */
	SCRIPT_DONE = 3,	/* --once or --every: the command has already
				   succeeded */
	SCRIPT_SUPERSEDED = 4,	/* a newer run with --supersede has replaced this waiter */
	SCRIPT_ASK_AGAIN = 9,	/* the work is not finished, and rlock has to send another
				   request, such as the full script after a fast one */
	SCRIPT_DEADLOCK = 64,	/* an outer run holds the lock in a way that this nested run
				   can't share, so this run would wait forever */
	SCRIPT_WRONG_TYPE = 78,	/* a key has data of another type.  But any string in the lock's
				   main key counts as a holder (SCRIPT_HELD) */
	SCRIPT_OTHER_KIND = 79	/* this run's -j differs from the holder's or first waiter's */
};

extern const char script_acquire_fast[];
extern const char script_release_fast[];
extern const char script_renew[];
extern const char script_acquire[];
extern const char script_release[];
extern const char script_renew_any[];
extern const char script_release_shared_or_slot_fast[];
extern const char script_acquire_job[];
extern const char script_release_job[];
extern const char script_break[];
extern const char script_status[];

#endif
