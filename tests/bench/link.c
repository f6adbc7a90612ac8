/* SPDX-License-Identifier: MIT */
/*
 * link: a slow link that carries real packets, so that TCP's handshake, slow start and
 * retransmissions apply.
 *
 *   link DEVICE FIRST_PORT LAST_PORT MBIT_PER_S ROUND_TRIP_MS
 *
 * DEVICE is a tun device.  Each packet returns through it with its two addresses exchanged, so a
 * client that connects to the device's peer reaches a server on the device's own address.  The
 * exchange changes no checksum.  The servers listen on the ports from FIRST_PORT to LAST_PORT,
 * which tells the two directions apart.  Each direction has the given rate, and drops the packets
 * that would have to wait for more than QUEUE_NS.
 */
#include <fcntl.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <linux/if_tun.h>

#include "bench.h"

#define MTU 1500
#define PACKETS_MAX 16384
#define SECOND_NS 1000000000
#define QUEUE_NS (SECOND_NS / 5)

struct packet {
	int64_t arrive_at;
	size_t size;
	union {
		struct {
			struct iphdr ip;
			struct tcphdr tcp;
		};
		unsigned char bytes[MTU];
	};
};

/* The packets in transit are those from number `delivered` to number `accepted`, in a ring. */
struct direction {
	int64_t idle_at;
	size_t accepted, delivered;
	struct packet ring[PACKETS_MAX];
};

struct link {
	int fd;
	int first_port, last_port;
	int64_t mbit_per_s;
	int64_t one_way_ns;
	struct direction to_server, to_clients;
};

static int
open_device(const char *name)
{
	struct ifreq request = { .ifr_flags = IFF_TUN | IFF_NO_PI };
	int fd = open("/dev/net/tun", O_RDWR | O_NONBLOCK);

	snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
	if (fd == -1 || ioctl(fd, TUNSETIFF, &request) == -1)
		die(name);
	return fd;
}

/* The kernel also sends IPv6 packets of its own to a new device. */
static bool
is_plain_tcp(const struct packet *p)
{
	return p->ip.version == 4 && p->ip.ihl * 4u == sizeof(p->ip) &&
	    p->ip.protocol == IPPROTO_TCP;
}

static void
enqueue(struct link *link, const struct packet *p)
{
	int port = ntohs(p->tcp.dest);
	bool is_request = port >= link->first_port && port <= link->last_port;
	struct direction *d = is_request ? &link->to_server : &link->to_clients;
	int64_t now = now_ns(CLOCK_MONOTONIC);
	struct packet *copy;

	if (d->idle_at > now + QUEUE_NS || d->accepted - d->delivered == PACKETS_MAX)
		return;

	if (d->idle_at < now)
		d->idle_at = now;
	d->idle_at += (int64_t)p->size * 8 * 1000 / link->mbit_per_s;

	copy = &d->ring[d->accepted++ % PACKETS_MAX];
	*copy = *p;
	copy->ip.saddr = p->ip.daddr;
	copy->ip.daddr = p->ip.saddr;
	copy->arrive_at = d->idle_at + link->one_way_ns;
}

static void
receive(struct link *link)
{
	struct packet p = { 0 };
	ssize_t size;

	while ((size = read(link->fd, p.bytes, sizeof(p.bytes))) > 0) {
		p.size = (size_t)size;
		if (is_plain_tcp(&p))
			enqueue(link, &p);
	}
	if (errno != EAGAIN)
		die("read from the device");
}

/* Deliver the packets that are due.  Returns the time until the next one is, or a second. */
static int64_t
deliver(int fd, struct direction *d)
{
	for (; d->delivered != d->accepted; d->delivered++) {
		const struct packet *p = &d->ring[d->delivered % PACKETS_MAX];
		int64_t left_ns = p->arrive_at - now_ns(CLOCK_MONOTONIC);

		if (left_ns > 0)
			return left_ns;
		if (write(fd, p->bytes, p->size) == -1)
			die("write to the device");
	}
	return SECOND_NS;
}

static void
wait_for_packet(int fd, int64_t limit_ns)
{
	struct pollfd device = { .fd = fd, .events = POLLIN };
	struct timespec limit = { limit_ns / SECOND_NS, limit_ns % SECOND_NS };

	if (ppoll(&device, 1, &limit, NULL) == -1)
		die("ppoll");
}

int
main(int argc, char **argv)
{
	static struct link link;

	if (argc != 6 || atoi(argv[4]) < 1)
		return 64;
	link.fd = open_device(argv[1]);
	link.first_port = atoi(argv[2]);
	link.last_port = atoi(argv[3]);
	link.mbit_per_s = atoi(argv[4]);
	link.one_way_ns = (int64_t)atoi(argv[5]) * 1000000 / 2;

	for (;;) {
		int64_t request_ns = deliver(link.fd, &link.to_server);
		int64_t reply_ns = deliver(link.fd, &link.to_clients);

		wait_for_packet(link.fd, request_ns < reply_ns ? request_ns : reply_ns);
		receive(&link);
	}
}
