/* SPDX-License-Identifier: MIT */
/*
 * forbid CALLS COMMAND...: runs the command in a sandbox, in which some system calls fail with EPERM.
 * CALLS has letters: s for sendto, m for sendmsg, recvmsg and recvfrom, r for getrandom, and w for
 * a write of as many bytes as a message between the two processes of rlock has.
 */
#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MESSAGE_BYTES 16
#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))

/* If `bytes` is not 0, only a call with this third argument fails. */
static int
forbid(unsigned int call, unsigned int bytes)
{
	struct sock_filter rules[] = { LOAD(nr), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 3),
		LOAD(args[2]), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, bytes, 0, bytes != 0),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW) };
	struct sock_fprog program = { sizeof(rules) / sizeof(rules[0]), rules };

	return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

int
main(int argc, char **argv)
{
	int failed;

	if (argc < 3)
		return 64;
	failed = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	if (strchr(argv[1], 's') != NULL)
		failed |= forbid(SYS_sendto, 0);
	if (strchr(argv[1], 'm') != NULL)
		failed |= forbid(SYS_sendmsg, 0) | forbid(SYS_recvmsg, 0) | forbid(SYS_recvfrom, 0);
	if (strchr(argv[1], 'r') != NULL)
		failed |= forbid(SYS_getrandom, 0);
	if (strchr(argv[1], 'w') != NULL)
		failed |= forbid(SYS_write, MESSAGE_BYTES);
	if (!failed)
		execvp(argv[2], argv + 2);
	perror("forbid");
	return 125;
}
