/* SPDX-License-Identifier: MIT */
#include "process/front_message.h"

#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* This uses write(2), because some sandboxes forbid send(2). */
bool
front_message_send_signal(int fd, int kind, int signal, bool flag, pid_t sender)
{
	struct front_message message;

	memset(&message, 0, sizeof(message)); /* including its padding */
	message.kind = kind;
	message.signal = signal;
	message.flag = flag;
	message.sender = sender;
	return write(fd, &message, sizeof(message)) == sizeof(message);
}

bool
front_message_send(int fd, int kind)
{
	return front_message_send_signal(fd, kind, 0, false, 0);
}

/* What sendmsg(2) and recvmsg(2) need for a message that can contain a descriptor. */
struct envelope {
	alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
	struct iovec payload;
	struct msghdr header;
};

static struct msghdr *
prepare_msghdr(struct envelope *e, struct front_message *message)
{
	memset(e, 0, sizeof(*e));
	e->payload.iov_base = message;
	e->payload.iov_len = sizeof(*message);
	e->header.msg_iov = &e->payload;
	e->header.msg_iovlen = 1;
	e->header.msg_control = e->control;
	e->header.msg_controllen = sizeof(e->control);
	return &e->header;
}

void
front_message_send_file(int fd, int file)
{
	struct front_message message = { .kind = FRONT_KEEP_FILE_OPEN };
	struct envelope e;
	struct msghdr *header = prepare_msghdr(&e, &message);
	struct cmsghdr *part = CMSG_FIRSTHDR(header);

	part->cmsg_level = SOL_SOCKET;
	part->cmsg_type = SCM_RIGHTS;
	part->cmsg_len = CMSG_LEN(sizeof(file));
	memcpy(CMSG_DATA(part), &file, sizeof(file));

	(void)sendmsg(fd, header, MSG_DONTWAIT | MSG_NOSIGNAL);
}

bool
front_message_receive_with_file(int fd, struct front_message *message, int *file)
{
	struct envelope e;
	ssize_t n = recvmsg(fd, prepare_msghdr(&e, message), MSG_CMSG_CLOEXEC);

	*file = -1;
	/* If a sandbox forbids recvmsg(2), fall back to read(2), which drops the descriptor. */
	if (n == -1)
		n = read(fd, message, sizeof(*message));
	else if (CMSG_FIRSTHDR(&e.header) != NULL)
		memcpy(file, CMSG_DATA(CMSG_FIRSTHDR(&e.header)), sizeof(*file));
	return n == sizeof(*message);
}
