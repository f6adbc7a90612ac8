/* SPDX-License-Identifier: MIT */
#include "commands/notify_holders.h"

#include <stdio.h>
#include <string.h>

#include "util/buf.h"
#include "protocol/answer.h"
#include "commands/query.h"

/* The arguments of notify_holders.  A "former holder" is a process whose lock --break has released.
 * Only the holders on one server are notified: `server` is its index in the list of URLs. */
struct notification {
	struct client *client;
	const struct config *cfg;
	struct former_holder *holders;
	size_t count;
	int server;
	int *signal;
};

/* In a line of words, find the one that begins with `name`, such as "id=", and copy the rest of
 * this word to out.  If there is none, set out to "". */
static void
copy_field_value(const char *line, const char *name, char *out, size_t cap)
{
	size_t name_len = strlen(name);

	while (strncmp(line, name, name_len) != 0) {
		line += strcspn(line, " ");
		if (*line == '\0') {
			out[0] = '\0';
			return;
		}
		line++;
	}
	line += name_len;
	snprintf(out, cap, "%.*s", (int)strcspn(line, " "), line);
}

/* Save the reply to CLIENT LIST.  notify_holders goes through its lines afterward, since the
 * next request, CLIENT KILL, cannot be sent from inside this callback. */
static int
notification_on_client_list(void *arg, const struct answer *answer,
    struct fault *fault)
{
	struct buf *clients = arg;
	const char *text;
	size_t len;

	(void)fault;
	text = reply_text(answer->reply, &len);
	buf_put(clients, text, len);
	return buf_to_string(clients) == NULL ? -1 : 0;
}

/* The answer to CLIENT KILL is the number of connections that the server has closed. */
static int
notification_on_client_kill(void *arg, const struct answer *answer,
    struct fault *fault)
{
	struct former_holder *h = arg;

	(void)fault;
	h->notified = h->notified || reply_int(answer->reply, 0) > 0;
	return 0;
}

/* If this line of CLIENT LIST describes a connection of a former holder, make the server close this
 * connection.  The line looks like "id=3 addr=... name=rlock:web1:4711 ...". */
static int
close_if_former_holder(const struct notification *n, const char *line)
{
	struct client *c = n->client;
	struct lock *lock = &c->lock;
	char name[CONNECTION_NAME_MAX];
	struct former_holder *h;
	struct fault fault;
	int status = 0;

	copy_field_value(line, "name=", name, sizeof(name));
	copy_field_value(line, "id=", lock->redis_arg, sizeof(lock->redis_arg));
	if (name[0] == '\0')
		return 0;
	for (h = n->holders; h < n->holders + n->count; h++)
		if (h->server == n->server &&
		    strcmp(h->connection_name, name) == 0)
			status = query_run(c->loop, n->cfg, c->quorum, lock,
			    LOCK_KILL_CLIENT, notification_on_client_kill, h,
			    n->signal, &fault);
	return status;
}

/* Whether any former holder on this server can be notified, which requires the name
 * of its connection. */
static bool
can_notify_any(const struct notification *n)
{
	size_t i;

	for (i = 0; i < n->count; i++)
		if (n->holders[i].server == n->server &&
		    n->holders[i].connection_name[0] != '\0')
			return true;
	return false;
}

/* Notify the former holders that --break has released their lock.  To do that, make the server
 * close their connections.  Each of them then reconnects, tries to renew, and finds the lock
 * lost. */
void
notify_holders(struct client *client, const struct config *cfg,
    struct former_holder *holders, size_t count, int server, int *signal)
{
	const struct notification n = { client, cfg, holders, count, server,
		signal };
	struct buf clients = { 0 };
	struct fault fault;
	char *rest, *line;
	int status;

	if (!can_notify_any(&n))
		return;
	status = query_run(client->loop, cfg, client->quorum, &client->lock,
	    LOCK_LIST_CLIENTS, notification_on_client_list, &clients, signal,
	    &fault);
	rest = clients.data;
	while (status == 0 && (line = strsep(&rest, "\n")) != NULL)
		status = close_if_former_holder(&n, line);
	buf_free(&clients);
}
