/* SPDX-License-Identifier: MIT */
/*
 * survivors: the processes of an interrupted command that outlive its first process.
 *
 * Ctrl-C or a hangup often kills only a script's shell, while a download or a parallel step goes
 * on.  rlock keeps the lock until these survivors have ended.  It does not stop them unless it is
 * asked to, because they may be cleaning up.
 *
 *     the first process                                    rlock waits
 *     exits with 0                                         no
 *     dies of a signal that rlock has forwarded            yes
 *     ends otherwise, after Ctrl-C, Ctrl-\ or a hangup     yes
 *     ends otherwise, for example in a crash               no: that would block a failover
 *
 * SIGHUP is a hangup only if rlock's terminal has closed.  Otherwise it asks a daemon to reload.
 *
 * A process is not a survivor if it has detached itself: it is in another session, as an ssh master
 * is, or ignores SIGHUP although rlock does not, as under nohup(1).  Neither are its descendants.
 */
#ifndef RLOCK_SURVIVORS_H
#define RLOCK_SURVIVORS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "process/front.h"
#include "process/supervisor.h"

enum survivors_state {
	SURVIVORS_NONE,		/* none has been found yet */
	SURVIVORS_QUIET,	/* no message until next_state_at, since most of them end at once */
	SURVIVORS_NAMED,	/* rlock has named one, and Ctrl-C stops them */
	SURVIVORS_STOPPING,	/* they get SIGKILL at next_state_at */
	SURVIVORS_KILLED
};

struct survivors {
	struct supervisor	*supervisor;
	const struct front	*front;
	enum survivors_state	 state;
	int64_t			 next_state_at;
	pid_t			 pid;		/* one of the survivors, or 0 */
	uint64_t		 forwarded;	/* a bit for each signal that the command got */
	bool			 interrupted;	/* by Ctrl-C, Ctrl-\ or a hangup */
	/* A recent SIGHUP was a hangup if the terminal has closed by this time; otherwise 0. */
	int64_t			 hangup_by;
};

/* The command got this signal, from rlock or from the terminal. */
void survivors_note_signal(struct survivors *s, int signal, bool from_process);

/* Decide whether a recent SIGHUP was a hangup.  Call this at each check of the command. */
void survivors_check_hangup(struct survivors *s);

/* The first process has ended.  Returns whether rlock has to wait, and if so, schedules the
 * supervisor's next check. */
bool survivors_remain(struct survivors *s);

/* Send the signal to the survivors, and SIGKILL at kill_at.  Unlike a stop of the whole command,
 * this spares detached processes.  Unless the state is SURVIVORS_NAMED, it only returns false. */
bool survivors_stop(struct survivors *s, int signal, int64_t kill_at);

#endif
