/* SPDX-License-Identifier: MIT */
/* name_cache: which answers it keeps, if they arrive out of order. */
#include "net/name_cache.h"

#include <arpa/inet.h>

#include "check.h"
#include "util/text.h"

#define PORT 6379

static void
store(const char *host, int64_t round, const char *address)
{
	struct addresses found = { .count = 0 };

	CHECK(addresses_parse(&found, address, 0));
	name_cache_store(host, round, &found);
}

/* Returns the remembered addresses of the host, with a space after each one. */
static const char *
recall(const char *host)
{
	static char text[200];
	struct addresses known = { .count = 0 };
	int i;

	name_cache_recall(host, PORT, &known);

	text[0] = '\0';
	for (i = 0; i < known.count; i++) {
		CHECK_EQ(ntohs(known.at[i].u.in.sin_port), PORT);
		text_append(text, sizeof(text), "%s ", inet_ntoa(known.at[i].u.in.sin_addr));
	}
	return text;
}

static void
newer_answer_replaces_older_one(void)
{
	store("moved.test", name_cache_begin_round("moved.test"), "127.0.0.1");
	store("moved.test", name_cache_begin_round("moved.test"), "127.0.0.2");

	CHECK_STR(recall("moved.test"), "127.0.0.2 ");
}

static void
late_answer_does_not_replace_newer_one(void)
{
	int64_t older = name_cache_begin_round("crossed.test");
	int64_t newer = name_cache_begin_round("crossed.test");

	store("crossed.test", newer, "127.0.0.2");
	store("crossed.test", older, "127.0.0.1");

	CHECK_STR(recall("crossed.test"), "127.0.0.2 ");
}

static void
late_answer_counts_while_newer_round_has_none(void)
{
	int64_t older = name_cache_begin_round("slow.test");

	CHECK(name_cache_begin_round("slow.test") > older);
	CHECK_STR(recall("slow.test"), "");

	store("slow.test", older, "127.0.0.1");
	CHECK_STR(recall("slow.test"), "127.0.0.1 ");
}

static void
answers_of_one_round_add_up_for_their_host_only(void)
{
	int64_t round = name_cache_begin_round("two.test");

	store("two.test", round, "127.0.0.1");
	store("two.test", round, "127.0.0.2");

	CHECK_STR(recall("two.test"), "127.0.0.2 127.0.0.1 ");
	CHECK_STR(recall("other.test"), "");
}

int
main(void)
{
	CHECK_RUN(newer_answer_replaces_older_one);
	CHECK_RUN(late_answer_does_not_replace_newer_one);
	CHECK_RUN(late_answer_counts_while_newer_round_has_none);
	CHECK_RUN(answers_of_one_round_add_up_for_their_host_only);
	return check_done();
}
