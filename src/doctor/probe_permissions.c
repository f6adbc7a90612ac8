/* SPDX-License-Identifier: MIT */
/*
 * probe_permissions: finds out which permissions rlock lacks on the server, by trying each Redis
 * command that rlock uses (permissions_table).  ACL DRYRUN could tell the same without running
 * them, but it needs a permission of its own, and Redis 7.0.
 */
#include <stdio.h>
#include <string.h>

#include "util/holder_token.h"
#include "protocol/server_error.h"
#include "doctor/permissions.h"
#include "doctor/probe_parts.h"

/* If the server has refused the command that was just tried, or does not know it, notes that in
 * x->facts, from which --doctor makes its report. */
static int
probe_note_if_refused(void *arg, const struct answer *answer,
    struct fault *fault)
{
	const char *error = reply_error(answer->reply);
	struct probe *x = arg;
	struct fault ignored;

	(void)fault;
	if (error == NULL)
		return 0;
	if (server_error_explain(error, &ignored) == FAULT_REFUSED)
		x->facts.missing_permissions |= UINT64_C(1) << x->permission;
	if (strncmp(error, "ERR unknown ", 12) == 0)
		x->facts.unknown_commands |= UINT64_C(1) << x->permission;
	return 0;
}

/* Returns what to send for a word of a test command.  A placeholder, such as "%L" for the key of
 * the lock, is replaced; other words stay as they are. */
static const char *
replace_placeholder(const struct probe *x, const char *word,
    const char *channel, const char *database)
{
	if (strcmp(word, "%L") == 0)
		return x->client.lock.keys.lock;
	if (strcmp(word, "%Q") == 0)
		return x->client.lock.keys.queue;
	if (strcmp(word, "%C") == 0)
		return channel;
	if (strcmp(word, "%N") == 0)
		return "rlock-doctor";
	return strcmp(word, "%D") == 0 ? database : word;
}

/* Returns true for EXEC, SUBSCRIBE and UNSUBSCRIBE, which are tried only after MULTI has succeeded.
 * Without MULTI, EXEC fails, and SUBSCRIBE makes the server refuse normal commands on this
 * connection.  After MULTI, SUBSCRIBE is harmless, since UNSUBSCRIBE follows at once. */
static bool
is_tried_only_after_multi(const struct permission *permission)
{
	return strstr(permission->acl, "subscribe") != NULL ||
	    strcmp(permission->acl, "exec") == 0;
}

/* Tries the Redis commands that rlock uses, and notes in x->facts which of them the server refuses
 * or does not know. */
int
probe_permissions(struct probe *x, struct fault *fault)
{
	char channel[64], database[16];
	const struct permission *permission;
	const char *words[7];
	bool in_transaction = false;
	int i, status = 0;

	snprintf(channel, sizeof(channel), "rlock:%.32s",
	    x->client.lock.token + strlen(TOKEN_PREFIX));
	snprintf(database, sizeof(database), "%d", x->cfg.endpoint.db);
	for (x->permission = 0;
	     status == 0 && x->permission < PERMISSIONS_COUNT;
	     x->permission++) {
		permission = &permissions_table[x->permission];
		if (is_tried_only_after_multi(permission) && !in_transaction)
			continue;
		for (i = 0; permission->words[i] != NULL; i++)
			words[i] = replace_placeholder(x, permission->words[i],
			    channel, database);
		words[i] = NULL;
		status =
		    probe_ask_server(x, words, probe_note_if_refused, x, fault);
		if (strcmp(permission->acl, "multi") == 0)
			in_transaction = ((x->facts.missing_permissions |
					      x->facts.unknown_commands) >>
						 x->permission &
					     1) == 0;
	}
	return status;
}
