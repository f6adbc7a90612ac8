/* SPDX-License-Identifier: MIT */
/*
 * no_system_log COMMAND...: runs the command so that neither it nor a descendant can write to
 * /dev/log, even after `env -i`.  Otherwise each job that fails in a test would leave a warning there.
 *
 * Root covers /dev/log in a mount namespace.  Others would need a user namespace for that, in which
 * files seem to have other owners.  So they get a filter that refuses local datagram sockets, with
 * which rlock and syslog(3) both begin.
 */
#include <endian.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LOAD(offset) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset)
#define LOAD_ARGUMENT(n) \
	LOAD(offsetof(struct seccomp_data, args[n]) + (BYTE_ORDER == BIG_ENDIAN ? 4 : 0))
#define SKIP_UNLESS(value, count) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, count)

static bool
has_log(void)
{
	struct stat st;

	return stat("/dev/log", &st) == 0 && S_ISSOCK(st.st_mode);
}

static bool
cover_log(void)
{
	return unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0 &&
	    mount("/dev/null", "/dev/log", NULL, MS_BIND, NULL) == 0;
}

static bool
refuse_local_datagrams(void)
{
	struct sock_filter rules[] = {
		LOAD(offsetof(struct seccomp_data, nr)),
		SKIP_UNLESS(SYS_socket, 6),
		LOAD_ARGUMENT(0),
		SKIP_UNLESS(AF_UNIX, 4),
		LOAD_ARGUMENT(1),
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, ~(unsigned int)(SOCK_NONBLOCK | SOCK_CLOEXEC)),
		SKIP_UNLESS(SOCK_DGRAM, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EACCES),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	struct sock_fprog program = { sizeof(rules) / sizeof(rules[0]), rules };

	/* Without SPEC_ALLOW, some kernels would slow the benchmark down. */
	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
	    syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_SPEC_ALLOW,
		&program) == 0;
}

int
main(int argc, char **argv)
{
	if (argc < 2)
		return 64;

	if (has_log() && !cover_log() && !refuse_local_datagrams())
		perror("no_system_log: the tests will write to the system log");
	execvp(argv[1], argv + 1);
	perror(argv[1]);
	return 127;
}
