/* SPDX-License-Identifier: MIT */
/*
 * system: what the program under test gets instead of the operating system.  The
 * build renames its calls (SIM_CALLS in sim.mk): where rlock calls poll, it
 * calls sim_poll here.  The simulator itself calls the real functions.
 */
#ifndef SIM_SYSTEM_H
#define SIM_SYSTEM_H

#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/types.h>
#include <time.h>

#include "util/log.h"

/* On which a worker hears its front. */
#define FRONT_FD 1002

/* CLOCK_REALTIME shows the time of the round, plus this. */
extern int64_t system_wall_offset_us;

void *sim_malloc(size_t size);
void *sim_calloc(size_t count, size_t size);
void *sim_realloc(void *old, size_t size);
char *sim_strdup(const char *text);
char *sim_strndup(const char *text, size_t max);
void sim_free(void *memory);

int sim_clock_gettime(clockid_t id, struct timespec *out);
pid_t sim_getpid(void);
pid_t sim_getppid(void);
uid_t sim_getuid(void);
char *sim_getenv(const char *name);
int sim_gethostname(char *out, size_t size);
int sim_isatty(int fd);
int sim_prctl(int option, ...);
int sim_sched_yield(void);
ssize_t sim_getrandom(void *out, size_t len, unsigned flags);
long sim_syscall(long number, ...);

int sim_poll(struct pollfd *fds, nfds_t count, int timeout_ms);
int sim_signalfd(int fd, const sigset_t *mask, int flags);
int sim_timerfd_create(int clock, int flags);
int sim_timerfd_settime(int fd, int flags, const struct itimerspec *when,
    struct itimerspec *old);
ssize_t sim_read(int fd, void *out, size_t size);
int sim_close(int fd);

int sim_socket(int family, int type, int protocol);
int sim_connect(int fd, const struct sockaddr *address, socklen_t len);
int sim_getsockopt(int fd, int level, int name, void *value, socklen_t *len);
int sim_setsockopt(int fd, int level, int name, const void *value,
    socklen_t len);
int sim_ioctl(int fd, unsigned long request, ...);
ssize_t sim_send(int fd, const void *data, size_t len, int flags);
ssize_t sim_recv(int fd, void *out, size_t size, int flags);

/* The zone of the host whose command line is read next. */
void system_set_host_zone(const char *name);

#endif
