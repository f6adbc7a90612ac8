/* SPDX-License-Identifier: MIT */
/*
 * guard: what the front does.  It forks the worker, passes signals on to it, and carries out its
 * requests.  If the worker dies, or does not renew the lock in time, the front kills the worker and
 * the command.  process/front.h describes the two processes.
 */
#ifndef RLOCK_GUARD_H
#define RLOCK_GUARD_H

#include <stdint.h>
#include <sys/types.h>

#include "util/buf.h"
#include "util/fault.h"
#include "util/loop.h"
#include "util/process_table.h"
#include "process/front.h"

/* Extra work that the front does for a section.  Each hook is called with `arg`. */
struct guard_hooks {
	void	(*section_began)(void *arg);
	void	(*unlock_waits)(void *arg);
	/* The worker is dead: kill the section.  Returns false if that is not permitted. */
	bool	(*kill)(void *arg);
	void	*arg;
};

struct guard {
	struct front		 front;		/* the only field that the worker uses */
	const struct guard_hooks *hooks;	/* NULL, unless the caller sets it */
	pid_t			 worker;
	pid_t			 listener;	/* or 0 if there is no listener */

	int			 fd;		/* the socket to the worker */
	/* The worker's end of the socket.  The front keeps it open, too.  Otherwise the worker's
	 * exit would wake the front twice: by closing the socket, and by SIGCHLD. */
	int			 worker_fd;
	struct loop		*loop;
	struct loop_watch	 watch;		/* waits for messages on fd */
	struct loop_timer	 kill_timer;
	struct buf		 lock_fds;	/* the open files of local locks, as ints */
	int64_t			 echo_until;	/* until then, a SIGINT may repeat a Ctrl-C */

	/* The front had no children before it forked the worker.  So if the worker dies, the front
	 * may kill all the processes that it adopts. */
	bool			 began_childless;
	/* If began_childless is false: the children that the front had before it forked the
	 * worker. */
	struct process_table	 old_children;
	/* Why the front cannot adopt the command's orphans, as an errno, or 0 if it can. */
	int			 adopt_error;

	int			 worker_status;	/* as in waitpid(2); -1: it still runs */
	bool			 is_dismissed;	/* the worker goes on without the front */
	int			 send_error;	/* why a signal could not be passed on, or 0 */
	bool			 kill_denied;	/* processes of another user have survived */
};

/*
 * Fork the worker.  After this, all signals are blocked in both processes, except those that
 * report a crash, such as SIGSEGV.
 *
 * The front first reads memory->kill_at at the time check_at.  The worker has to wake the front
 * only if it sets kill_at to an earlier time, which is rare.  has_command is false for a section,
 * which needs no terminal.
 *
 * Returns the worker's process ID in the front, 0 in the worker, or -1 with a FAULT_SYSTEM.
 */
pid_t guard_fork_worker(struct guard *g, struct front_memory *memory, int64_t check_at,
    bool has_command, struct fault *fault);

/*
 * Guard the worker until it ends.  Returns 0 if the worker has finished its work, or has called
 * front_dismiss.  If the worker was killed or did not renew the lock in time, this function kills
 * the worker and the command, and returns -1 with a fault.
 */
int guard_run(struct guard *g, struct fault *fault);

#endif
