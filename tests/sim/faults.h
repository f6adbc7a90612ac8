/* SPDX-License-Identifier: MIT */
/*
 * faults: what goes wrong.  faults.c has the table of them.
 */
#ifndef SIM_FAULTS_H
#define SIM_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

struct connection;
struct process;
struct run;
struct server;

/*
 * Choose the faults: "all", "none", or names with commas in between.  Returns
 * false when a name is unknown.
 */
bool faults_choose(const char *names);

/* Begin a round whose faults end at that time; the first count processes are
 * hit.  With 0 there are only those of faults_strike. */
void faults_begin(int count, int64_t until);

/* Let this fault hit the process now, if it was chosen. */
void faults_strike(const char *name, struct process *);

/* The fault "busy", for this long. */
void faults_stall(struct server *, int64_t us);

/* For those who bring a fault about themselves. */
bool faults_is_chosen(const char *name);
void faults_count(const char *name);

/* Has there been a fault in this round? */
bool faults_any(void);

/* Has the fault "links" struck in this round? */
bool faults_have_deleted_links(void);

/* Is this the only fault that this round can have? */
bool faults_is_only(const char *name);

/* A process is about to send: a fault may hit it now, or a moment later. */
void faults_before_send(struct process *);

/* The first part of a request is on its way: a fault may delay the second part. */
void faults_between_parts(struct connection *);

/* Data from a server has reached a process, which is about to read it: a signal may come
 * at the same moment, or a moment later. */
void faults_before_receive(struct process *);

/* The server is about to carry out a request of that run: it may be busy until the last
 * millisecond of the lease of somebody's lock, in which 0 are left.  Or a cluster may
 * begin to move the lock. */
void faults_before_serve(struct server *, const struct run *);

void faults_list(void);
void faults_print(void);

#endif
