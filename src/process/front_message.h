/* SPDX-License-Identifier: MIT */
/*
 * front_message: the messages on the socket between the front and the worker (process/front.h).
 */
#ifndef RLOCK_FRONT_MESSAGE_H
#define RLOCK_FRONT_MESSAGE_H

#include <sys/types.h>

/* What the front reports to the worker. */
enum front_event {
	FRONT_SIGNAL,		/* the front got a signal */
	FRONT_RESUMED,		/* the front has suspended itself, as the worker had
				   asked, and somebody has resumed it */
	FRONT_NOT_SUSPENDED,	/* the front could not suspend itself: the kernel does
				   not allow that if no shell could resume it */
	FRONT_DIED
};

/* What the worker asks the front to do.  The numbers begin after those of enum front_event, so that
 * each kind of message has a number of its own. */
enum front_request {
	/* The time at which the front has to kill the command has moved earlier. */
	FRONT_READ_KILL_AT = FRONT_DIED + 1,
	FRONT_KEEP_FILE_OPEN,	/* keep open the lock file that is sent with the message */
	FRONT_BEGIN_SECTION,
	FRONT_ANSWER_UNLOCK,
	FRONT_EXIT,		/* the worker goes on alone */
	FRONT_CATCH_UP,		/* pass on all pending signals, and then send this message back */
	FRONT_SUSPEND		/* the front has to suspend itself */
};

struct front_message {
	int	 kind;		/* to the front: an enum front_request; to the worker: an enum
				   front_event, or FRONT_CATCH_UP */
	int	 signal;
	/* For FRONT_SUSPEND: suspend the front only if the command is still suspended.  For
	 * FRONT_SIGNAL: the signal comes from a process, not from the kernel or a key such as
	 * Ctrl-C. */
	bool	 flag;
	/* For FRONT_SIGNAL: who sent the signal.  For FRONT_SUSPEND: the command's first process,
	 * or 0. */
	pid_t	 sender;
};

/*
 * Send a message from the front to the worker, or the other way.  Returns false if the receiver is
 * dead, which each process notices by itself, or has hung for so long that the socket is full.
 */
bool front_message_send(int fd, int kind);
bool front_message_send_signal(int fd, int kind, int signal, bool flag, pid_t sender);

/* Send FRONT_KEEP_FILE_OPEN with a copy of the descriptor `file`. */
void front_message_send_file(int fd, int file);

/* Read a message, and return whether that has worked.  *file is set to the descriptor that has come
 * with the message, or to -1. */
bool front_message_receive_with_file(int fd, struct front_message *message, int *file);

#endif
