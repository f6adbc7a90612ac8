/* SPDX-License-Identifier: MIT */
/*
 * cluster: decides whether a server of the cluster runs a script, or answers MOVED, ASK or
 * TRYAGAIN.  tests/net/cluster.bats checks that real servers decide in the same way.
 *
 * The three servers are three addresses of one simulated server, so that the rules find all keys
 * in one place.  This file remembers at which address each key is.  A restart or another fault of
 * the server hits all three.
 *
 * The outdated server keeps its slot map for the whole round, and runs no script.  It does not count
 * as a fault that hits a run, so the rules excuse nothing because of it.
 */
#include "cluster.h"

#include <stdio.h>
#include <string.h>

#include "faults.h"
#include "network.h"
#include "protocol/keys.h"
#include "rules.h"

#define ADDRESSES 3
#define OUTDATED_ADDRESS 4
#define FORMER_ADDRESS 5
#define KEYS_MAX 10 /* of one lock */

/* An address is the N of 127.0.0.N. */
static struct slot {
	const char *lock_key;
	int number;
	int owner[OUTDATED_ADDRESS + 1]; /* as the server at each address believes */
	int from, to;			 /* 0: the slot is not moving */
	/* when each key moves, in the order in which scripts name the keys */
	int64_t key_moves_at[KEYS_MAX];
} slots[LOCKS] = { { .lock_key = "lock:A" }, { .lock_key = "lock:B" } };

/* What the outdated server answers to a script, or NULL if the round has no such server. */
static const char *outdated_error;

/* --- answers --------------------------------------------------------------- */

/* While the slot moves: how many keys of the script exist at this address? */
static int
count_keys_at(int address, const struct slot *s, const struct words *w)
{
	int i, count = 0;

	for (i = 0; i < word_number(w, 2); i++)
		count += store_find(server_data(&servers[0]), w->at[3 + i].data,
			     w->at[3 + i].len) != NULL &&
		    address == (world_now < s->key_moves_at[i] ? s->from : s->to);
	return count;
}

static const char *
format_redirect(const char *kind, const struct slot *s, int address)
{
	static char text[40];

	snprintf(text, sizeof(text), "%s %d 127.0.0.%d:6379", kind, s->number, address);
	return text;
}

static const char *
choose_error(const struct redis_client *client, const struct words *w)
{
	static const char try_again[] = "TRYAGAIN Multiple keys request during rehashing of slot";
	const struct slot *s = &slots[word_is(w, 3, slots[1].lock_key)];
	int here = client->address, found;
	int64_t keys = word_number(w, 2);

	if (here == OUTDATED_ADDRESS)
		return outdated_error;
	if (s->owner[here] == here && here != s->from)
		return NULL;
	found = count_keys_at(here, s, w);
	if (s->owner[here] == here && found == 0)
		return format_redirect("ASK", s, s->to);
	if (s->owner[here] == here)
		return found == keys ? NULL : try_again;
	if (here == s->to && client->asking)
		return keys == 1 || found == keys ? NULL : try_again;
	return format_redirect("MOVED", s, s->owner[here]);
}

static bool
redirect_script(struct redis_client *client, const struct words *w)
{
	const char *error = choose_error(client, w);
	const struct connection *c = client->owner;

	if (error == NULL)
		return false;
	put_error(&client->out, error);
	if (c->process == NULL && client->address != OUTDATED_ADDRESS)
		c->run->missed_redirect = true;
	trace(TRACE_SERVER, "%d: %s by rlock %d for lock %c answers %s", client->address,
	    rules_script_name(&w->at[1]), id_of(c->run), name_of(c->run), error);
	return true;
}

static bool
answer_cluster_slots(struct redis_client *client, const struct words *w)
{
	char host[] = "127.0.0.N";
	const struct slot *s;

	if (!word_is(w, 0, "CLUSTER") || !word_is(w, 1, "SLOTS"))
		return false;
	put_array(&client->out, LOCKS);
	for (s = slots; s < slots + LOCKS; s++) {
		host[8] = (char)('0' + s->owner[client->address]);
		put_array(&client->out, 3);
		put_integer(&client->out, s->number);
		put_integer(&client->out, s->number);
		put_array(&client->out, 2);
		put_text(&client->out, host, strlen(host));
		put_integer(&client->out, 6379);
	}
	return true;
}

/* --- moving a slot --------------------------------------------------------- */

static void
on_new_owner_known(const struct event *e)
{
	struct slot *s = e->object;

	s->owner[e->number] = s->to;
	trace(TRACE_FAULT, "server %d learns that %s is on server %d", (int)e->number, s->lock_key,
	    s->to);
}

static void
on_move_ended(const struct event *e)
{
	struct slot *s = e->object;

	s->from = s->to = 0;
}

/* As with redis-cli --cluster reshard, the keys move first.  Then the new owner learns that it
 * has the slot, and after it the other servers. */
bool
cluster_move_slot(int lock, int64_t us)
{
	struct slot *s = &slots[lock];
	int64_t keys_us = between(0, us);
	int i;

	if (s->to != 0)
		return false;
	s->from = s->owner[1];
	s->to = (s->from + pick(ADDRESSES - 1)) % ADDRESSES + 1;
	trace(TRACE_FAULT, "%s moves from server %d to server %d in %.3f s", s->lock_key, s->from,
	    s->to, (double)us / 1e6);
	for (i = 0; i < KEYS_MAX; i++)
		s->key_moves_at[i] = world_now + between(0, keys_us);
	for (i = 1; i <= ADDRESSES; i++)
		event_at(world_now + (i == s->to ? keys_us : between(keys_us, us)),
		    on_new_owner_known, s, i);
	event_at(world_now + us, on_move_ended, s, 0);
	return true;
}

/* --- a round --------------------------------------------------------------- */

/* For each slot, the old map names a working server, the outdated one, or a former address. */
static void
add_outdated_server(void)
{
	struct slot *s;

	faults_count("outdated");
	outdated_error = one_in(3) ? "LOADING Redis is loading the dataset in memory" :
				     "CLUSTERDOWN The cluster is down";
	for (s = slots; s < slots + LOCKS; s++) {
		s->owner[OUTDATED_ADDRESS] = (int)between(ADDRESSES, FORMER_ADDRESS);
		trace(TRACE_FAULT, "server %d believes that %s is on server %d", OUTDATED_ADDRESS,
		    s->lock_key, s->owner[OUTDATED_ADDRESS]);
	}
}

void
cluster_begin(uint64_t seed)
{
	struct slot *s;
	int i, owner;

	servers[0].redis.answer = answer_cluster_slots;
	servers[0].redis.redirect = redirect_script;
	for (s = slots; s < slots + LOCKS; s++) {
		s->number = keys_cluster_slot(s->lock_key);
		s->from = s->to = 0;
		owner = 1 + pick(ADDRESSES);
		for (i = 1; i <= ADDRESSES; i++)
			s->owner[i] = owner;
	}

	outdated_error = NULL;
	if (seed % 3 == 2 && faults_is_chosen("outdated"))
		add_outdated_server();
}

const char *
cluster_hosts(void)
{
	return cluster_has_outdated_server() ? "127.0.0.4,127.0.0.2" : "127.0.0.1,127.0.0.2";
}

bool
cluster_exists(void)
{
	return servers[0].redis.redirect == redirect_script;
}

bool
cluster_has_outdated_server(void)
{
	return cluster_exists() && outdated_error != NULL;
}

bool
cluster_is_former_address(int address)
{
	return address == FORMER_ADDRESS;
}

bool
cluster_is_moving(int lock)
{
	return cluster_exists() && slots[lock].to != 0;
}
