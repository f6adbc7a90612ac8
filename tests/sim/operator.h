/* SPDX-License-Identifier: MIT */
/*
 * operator: sets servers up in one of four ways, and does to them what people
 * do on purpose, one thing after the other: failovers and restarts.
 */
#ifndef SIM_OPERATOR_H
#define SIM_OPERATOR_H

#include <stdbool.h>
#include <stdint.h>

struct run;
struct server;

/* How the server goes down. */
struct outage {
	int64_t		 until;
	bool		 is_short;	/* less than a third of a lease */
	bool		 is_silent;	/* it refuses no connection */
	bool		 hangs;		/* waiters notice nothing until they ask */
	bool		 loses_data;
	bool		 stays_up;	/* it is the same server afterward */
};

/*
 * Begin a round, after servers_reset(1), and choose servers_use_tls.  The operator
 * calls on_outage just before the server goes down, and on_promotion when
 * SENTINEL FAILOVER promotes the replica.  Returns the URL for rlock.
 */
const char *operator_begin(int64_t ttl_us,
    void (*on_outage)(const struct outage *), void (*on_promotion)(void));

/* Do the runs find the primary without Sentinels or a cluster? */
bool operator_has_fixed_address(void);

/* Is this a drill, a short round in which the server only loses its data? */
bool operator_is_drill(void);

/* Does a Sentinel freeze in each planned failover of this round? */
bool operator_has_slow_sentinels(void);

/* When a Sentinel first told the run of the last failover; 0: none has. */
int64_t operator_named_primary_at(const struct run *);

/* Is this a former primary that has hung, and answers again? */
bool operator_has_thawed(const struct server *);
int64_t operator_thawed_at(void);

/* A script has run.  The operator may choose this very moment. */
void operator_after_script(void);

/* The operator begins nothing after this time. */
int64_t operator_ends_at(void);

/* When the last piece of work has ended, or will end. */
int64_t operator_done_at(void);

/* The same, without FLUSHALL, which disturbs no connection. */
int64_t operator_disturbed_until(void);

/* When the primary has last come back, was promoted, or was first named by a
 * Sentinel; 0: not in this round. */
int64_t operator_changed_at(void);

#endif
