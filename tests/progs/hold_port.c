/* SPDX-License-Identifier: MIT */
/*
 * hold_port OWNER: prints a TCP port, closes stdout, and keeps the port reserved until the process
 * OWNER ends.
 *
 * A socket stays bound to the port on all IPv4 addresses, and never listens.  The kernel then gives
 * the port to no other reservation and to no program that asks for a free one, and refuses
 * connections to it.  A server that is told the number can listen there, stop, and listen again, if
 * it sets SO_REUSEADDR, as Redis and Python's create_server do.
 */
#include <err.h>
#include <errno.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

/* With their bus ports, they avoid the kernel's own choices, and 16379, 19379 and 26379. */
constexpr unsigned int FIRST_PORT = 11000;
constexpr unsigned int PORTS = 5000;
constexpr unsigned int BUS_OFFSET = 10000; /* a node of a cluster also listens so far above */

constexpr int INHERITED_FDS = 256; /* bash uses no higher descriptor */

/* Returns a socket on the port, or -1 if the port is in use.  SO_REUSEADDR is set only after the
 * bind, which therefore fails if the port is reserved. */
static int
claim(unsigned int port)
{
	struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons((in_port_t)port) };
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int) { 1 }, sizeof(int)) == 0)
		return fd;
	if (errno != EADDRINUSE)
		err(1, "port %u", port);

	close(fd);
	return -1;
}

static unsigned int
reserve(void)
{
	unsigned int start;

	if (getrandom(&start, sizeof(start), 0) == -1)
		err(1, "getrandom");

	for (unsigned int i = 0; i < PORTS; i++) {
		unsigned int port = FIRST_PORT + (start % PORTS + i) % PORTS;
		int fd = claim(port);

		if (fd == -1)
			continue;
		if (claim(port + BUS_OFFSET) != -1)
			return port;
		close(fd);
	}
	errx(1, "all ports for tests are in use");
}

int
main(int argc, char **argv)
{
	pid_t owner = argc == 2 ? atoi(argv[1]) : 0;

	if (owner <= 0)
		errx(64, "usage: hold_port OWNER");

	/* An inherited descriptor could keep a section's lock, or a pipe that bats reads. */
	for (int fd = STDERR_FILENO + 1; fd < INHERITED_FDS; fd++)
		close(fd);
	printf("%u\n", reserve());
	fclose(stdout);
	fclose(stderr);

	while (kill(owner, 0) == 0)
		sleep(1);
	return 0;
}
