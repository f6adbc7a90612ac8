/* SPDX-License-Identifier: MIT */
/* discovery: the entries in a reply to CLUSTER SLOTS, including damaged ones. */
#include "redis/discovery.h"

#include "check.h"
#include "feed.h"

static void
ranges(void)
{
	static const struct {
		const char *entry;
		int64_t first, last;
		int primary_port; /* 0 if there is no primary */
	} rows[] = {
		{ "*3\r\n:0\r\n:16383\r\n*2\r\n$1\r\na\r\n:7\r\n", 0, 16383, 7 },
		{ "*4\r\n:5\r\n:5\r\n*2\r\n$1\r\na\r\n:7\r\n*2\r\n$1\r\nb\r\n:8\r\n", 5, 5, 7 },
		{ "*2\r\n$1\r\n9\r\n$1\r\n3\r\n", 9, 3, 0 },
		{ "*2\r\n:-1\r\n:16384\r\n", 0, 16383, 0 },
		{ "*2\r\n$1\r\nx\r\n:3\r\n", 16384, 3, 0 },
		{ "*2\r\n:3\r\n$-1\r\n", 3, -1, 0 },
		{ "*0\r\n", 16384, -1, 0 },
		{ ":1\r\n", 16384, -1, 0 },
	};
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		struct reply *entry = feed(rows[i].entry);
		const struct discovery_range range = discovery_read_range(entry);

		CHECK(entry != NULL);
		CHECK_EQ(range.first, rows[i].first);
		CHECK_EQ(range.last, rows[i].last);
		CHECK_EQ(reply_int(reply_at(range.primary, 1), 0), rows[i].primary_port);
		feed_free(entry);
	}
}

static void
servers(void)
{
	static const struct {
		const char *server;
		const char *host; /* NULL if the address is not valid */
	} rows[] = {
		{ "*2\r\n$1\r\na\r\n:7\r\n", "a" },
		{ "*2\r\n$0\r\n\r\n:7\r\n", "asked" },
		{ "*2\r\n$-1\r\n:7\r\n", "asked" },
		{ "*4\r\n$1\r\n?\r\n:7\r\n$2\r\nid\r\n*2\r\n$2\r\nip\r\n$3\r\n::1\r\n", "::1" },
		{ "*4\r\n$1\r\n?\r\n:7\r\n$2\r\nid\r\n*2\r\n$2\r\nip\r\n$0\r\n\r\n", NULL },
		{ "*2\r\n$1\r\n?\r\n:7\r\n", NULL },
		{ "*2\r\n$1\r\na\r\n:0\r\n", NULL },
		{ "*2\r\n$1\r\na\r\n:65536\r\n", NULL },
		{ "*1\r\n$1\r\na\r\n", NULL },
		{ "$-1\r\n", NULL },
	};
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		struct reply *server = feed(rows[i].server);
		char host[DISCOVERY_HOST_MAX] = "";
		int port = 0;

		CHECK(server != NULL);
		CHECK_EQ(discovery_read_cluster_server(server, "asked", host, &port),
		    rows[i].host != NULL ? 0 : -1);
		if (rows[i].host != NULL) {
			CHECK_STR(host, rows[i].host);
			CHECK_EQ(port, 7);
		}
		feed_free(server);
	}
}

int
main(void)
{
	CHECK_RUN(ranges);
	CHECK_RUN(servers);
	return check_done();
}
