/* SPDX-License-Identifier: MIT */
/*
 * process: the simulated processes of rlock.  Each runs the real program in a
 * fiber, has a clock of its own that is a little wrong, and can be paused, killed
 * or woken late at any moment in which it sends or waits.
 */
#ifndef SIM_PROCESS_H
#define SIM_PROCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "network.h"
#include "worker.h"

#define PROCESSES_MAX	64
#define CONNECTIONS_MAX	16
#define MESSAGES_MAX	16
#define TIMERS_MAX	8

struct process {
	int		 id;
	int		 pid;
	int		 host;		/* the number in its name; by default the same as `id` */
	int64_t		 generation;	/* counts its runs */
	bool		 alive;
	bool		 waiting;	/* in poll(2) */
	int64_t		 paused_until;	/* 0: it is not paused */
	int64_t		 resumed_at;	/* the last time */
	int		 late_us;	/* it wakes up so late, at most */
	int64_t		 steady_at;	/* it reacts in time from then on */
	int64_t		 isolated_until[SERVERS_MAX]; /* new connections to it lose everything */
	/* its clock */
	int64_t		 booted_us;	/* before the round */
	int		 drift_ppm;
	/* its descriptors */
	struct connection *connections[CONNECTIONS_MAX];
	int64_t		 tls_opened_at;	/* its newest connection with TLS */
	int64_t		 timers_ms[TIMERS_MAX];	/* of timerfd, by its clock; NEVER; 0: not open */
	int64_t		 timer_event;	/* when the world will wake it for one */
	bool		 has_sigchld;	/* pending */
	int		 messages[MESSAGES_MAX];	/* from its front */
	int		 message_count;
	struct fiber	*fiber;
	struct task	 task;
	struct run	*run;		/* see runs.h */
	void		(*on_killed)(struct process *);
	/* Its command begins or ends; NULL: only the usual rules are told. */
	void		(*on_command)(struct process *, bool begins);
	void		(*on_resume)(struct process *);	/* of its command */
	char		 outer_tokens[1000];	/* its RLOCK_TOKENS, ... */
	char		 tokens[1000];	/* ... and that of its command */
	char		 output[400];	/* what it has last written to stdout */
	bool		 has_warned_of_skip;	/* in a way that cron would mail */
	bool		 has_announced_turn;	/* it has said that it waits for its turn */
	bool		 has_announced_grant;	/* ... and that this wait has ended */
};

extern struct process processes[PROCESSES_MAX];

/* The first ones, which have run in this round. */
extern int processes_used;

/* The process whose code runs; NULL: the simulator's own. */
extern struct process *current;

/* Forget all processes of the round before. */
void processes_reset(void);

bool processes_any_alive(void);

/* Give the process's host a random uptime, and a clock that drifts by at most this much. */
void process_choose_clock(struct process *, int max_drift_ppm);

/* Start a new run: main is called in the process. */
void process_start(struct process *, void (*main)(struct process *));

/* Something has happened that it may be waiting for. */
void process_wake(struct process *);

/* Called by the current process: wait until it is woken. */
void process_wait(void);

/* Called by the current process: do nothing for so long. */
void process_sleep(int64_t us);

void process_pause(struct process *, int64_t us);

/* Kill it, at once and wherever it is.  silently: as when its host loses power:
 * the server is not told, and keeps its connections. */
void process_kill(struct process *, bool silently);

/* What its boot time clock says, and when that will say so. */
int64_t process_clock_us(const struct process *);
int64_t process_when(const struct process *, int64_t clock_ms);

/* memory: everything that the current process allocates is freed with it. */
void memory_free_all(struct process *);

#endif
