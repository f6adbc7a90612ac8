/* SPDX-License-Identifier: MIT */
/*
 * replication: sends copies of all data instead of single writes.  One copy is
 * under way at a time, and the next one has all that was written since.
 */
#include "replication.h"

#include <string.h>

#include "world.h"

struct server *primary, *standby;

static enum { DOWN, SYNCING, ONLINE } state;
static int64_t generation; /* of the link: events of an older one do nothing */
static int64_t lag_us;	   /* at most, in this round */
static struct store under_way;
static int64_t sent, confirmed; /* offsets */
static bool is_sending, is_cluster;
static struct server *second_follows; /* NULL: there is no second replica */

static void
count_replicas(void)
{
	standby->redis.info.replicas = second_follows == standby;
	standby->redis.info.syncing = 0;
	primary->redis.info.replicas = (second_follows == primary) + (state != DOWN);
	primary->redis.info.syncing = state == SYNCING;
}

/* --- WAIT ------------------------------------------------------------------ */

static int
count_confirmations(const struct connection *c)
{
	return (second_follows == c->server) +
	    (c->server == primary && state == ONLINE && confirmed >= c->client->offset);
}

static void
end_wait_if_due(struct connection *c)
{
	if (c->client == NULL || !c->client->blocked ||
	    (count_confirmations(c) < c->wait_for && world_now < c->wait_until))
		return;
	put_integer(&c->client->out, count_confirmations(c));
	c->client->blocked = false;
	server_data(c->server);
	redis_receive(c->client, "", 0);
	server_send_answers(c->server);
}

static void
on_wait_timeout(const struct event *e)
{
	end_wait_if_due(e->object);
}

static void
end_due_waits(void)
{
	struct redis_client *client;

	for (client = primary->redis.clients; client != NULL; client = client->next)
		end_wait_if_due(client->owner);
}

static void
begin_wait(struct redis_client *client, const struct words *w)
{
	struct connection *c = client->owner;
	int64_t ms = word_number(w, 2);

	c->wait_for = (int)word_number(w, 1);
	if (client->redis->info.is_replica)
		put_error(&client->out, "ERR WAIT cannot be used with replica instances.");
	else if (count_confirmations(c) >= c->wait_for)
		put_integer(&client->out, count_confirmations(c));
	else {
		client->blocked = true;
		/* An idle server looks at its timeouts ten times a second. */
		c->wait_until = ms == 0 ? NEVER : world_now + ms * MS + between(0, 100 * MS);
		if (ms != 0)
			event_at(c->wait_until, on_wait_timeout, c, 0);
	}
}

static void
put_role(struct buf *out, const struct redis_info *info)
{
	int i;

	if (info->is_replica) {
		put_array(out, 1);
		put_word(out, "slave");
		return;
	}
	put_array(out, 3);
	put_word(out, "master");
	put_integer(out, info->offset);
	put_array(out, info->replicas - info->syncing);
	for (i = info->syncing; i < info->replicas; i++) {
		put_array(out, 3);
		put_word(out, "127.0.0.10");
		put_word(out, "6379");
		put_word(out, "0");
	}
}

bool
replication_answer(struct redis_client *client, const struct words *w)
{
	if (word_is(w, 0, "ROLE"))
		put_role(&client->out, &client->redis->info);
	else if (word_is(w, 0, "WAIT"))
		begin_wait(client, w);
	else
		return false;
	return true;
}

/* --- data and messages ----------------------------------------------------- */

static void
on_arrived(const struct event *e)
{
	if (e->number != generation)
		return;
	store_copy(server_data(standby), &under_way);
	standby->redis.info.offset = confirmed = sent;
	is_sending = false;
	replication_send();
	end_due_waits();
}

void
replication_send(void)
{
	if (state != ONLINE || is_sending || sent == primary->redis.info.offset)
		return;
	store_copy(&under_way, server_data(primary));
	sent = primary->redis.info.offset;
	is_sending = true;
	/* A write may have to wait for the copy before its own. */
	event_at(world_now + between(40, lag_us / 2), on_arrived, NULL, generation);
}

/* e->data has the channel, whose length is e->number, and then the message. */
static void
on_message(const struct event *e)
{
	struct server *s = e->object;
	char *data = (char *)(uintptr_t)e->data;
	size_t len = (size_t)e->number;

	(void)redis_deliver(&s->redis, &(struct text) { data, len },
	    &(struct text) { data + len, e->len - len });
	server_send_answers(s);
}

static void
pass_message_on(struct redis *from, const struct words *w)
{
	struct buf both = { 0 };

	if (!is_cluster && (from != &primary->redis || state != ONLINE))
		return;
	buf_put(&both, w->at[1].data, w->at[1].len);
	buf_put(&both, w->at[2].data, w->at[2].len);
	event_with_data(world_now + between(40, lag_us), on_message,
	    from == &primary->redis ? standby : primary, (int64_t)w->at[1].len, both.data,
	    both.len);
	buf_free(&both);
}

/* --- roles ----------------------------------------------------------------- */

void
replication_disconnect(void)
{
	generation++;
	state = DOWN;
	is_sending = false;
	count_replicas();
}

static void
finish_sync(void)
{
	state = ONLINE;
	store_copy(server_data(standby), server_data(primary));
	sent = confirmed = primary->redis.info.offset;
	standby->redis.info.offset = sent;
	standby->redis.info.replid = primary->redis.info.replid;
	count_replicas();
	end_due_waits();
}

static void
on_synced(const struct event *e)
{
	if (e->number == generation)
		finish_sync();
}

void
replication_connect(int64_t sync_us)
{
	replication_disconnect();
	state = SYNCING;
	count_replicas();
	event_at(world_now + sync_us, on_synced, NULL, generation);
}

void
replication_promote(void)
{
	struct redis_info *info = &standby->redis.info;
	struct server *old = primary;

	info->is_replica = false;
	info->replid2 = info->replid;
	info->replid = server_new_id();
	info->second_offset = info->offset + 1;
	primary = standby;
	standby = old;
	replication_disconnect();
}

void
replication_demote(struct server *s)
{
	struct redis_client *client, *next;

	s->redis.info.is_replica = true;
	for (client = s->redis.clients; client != NULL; client = next) {
		next = client->next;
		if (!client->blocked)
			continue;
		put_error(&client->out,
		    "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)");
		server_send_answers(s);
		server_kill_client(client);
	}
}

void
replication_set_in_cluster(bool in_cluster)
{
	is_cluster = in_cluster;
}

void
replication_move_second(void)
{
	if (second_follows != NULL)
		second_follows = primary;
	count_replicas();
	end_due_waits();
}

void
replication_begin(int replicas, bool in_cluster)
{
	primary = &servers[0];
	standby = &servers[1];
	standby->redis.info.is_replica = true;
	primary->redis.on_publish = standby->redis.on_publish = pass_message_on;
	is_cluster = in_cluster;
	lag_us = one_in(2) ? 400 : REPLICATION_LAG_MAX;
	second_follows = replicas == 2 ? primary : NULL;
	replication_disconnect();
	if (replicas > 0)
		finish_sync();
}
