/* SPDX-License-Identifier: MIT */
#include "commands/lock_list.h"

#include <stdlib.h>
#include <string.h>

#include "util/array.h"
#include "protocol/keys.h"

struct batch {
	const struct lock_list_question *question;
	struct listed_lock *next; /* the lock whose answer is to come */
	struct lock locks[BACKEND_BATCH_MAX];
};

int
lock_list_init(struct lock_list *l, struct query *query)
{
	int is_cluster = query_is_cluster(query);

	*l = (struct lock_list) { .query = query, .server = -1 };
	return is_cluster == 1 ? primaries_find(&l->primaries, query) : is_cluster;
}

void
lock_list_destroy(struct lock_list *l)
{
	for (size_t i = 0; i < l->count; i++)
		free(l->locks[i].name);
	free(l->locks);
	primaries_destroy(&l->primaries);
}

int
lock_list_switch_server(struct lock_list *l, int i)
{
	struct query *q = l->query;
	const struct config *cfg = q->cfg;
	bool stays = l->primaries.count == 0 || l->server == i;
	int64_t waits_until = q->waits_until;

	l->server = i;
	if (stays)
		return 0;

	struct endpoint server = primaries_endpoint(&l->primaries, i, &cfg->endpoint);
	query_close(q);
	int status = query_open_for_key(q, cfg, &server, "", q->outcome);
	q->waits_until = waits_until;
	return status;
}

int
lock_list_add(struct lock_list *l, const char *name, int server, void *data)
{
	char *copy = strdup(name);
	struct listed_lock *lock = copy != NULL ? ARRAY_APPEND(l->locks, l->count) : NULL;

	if (lock == NULL) {
		free(copy);
		return fault_set_no_memory(&l->query->outcome->fault);
	}

	*lock = (struct listed_lock) { .name = copy, .server = server, .data = data };
	return 0;
}

/* A cluster refuses a lock whose keys are in different hash slots, or in one without a primary. */
int
lock_list_add_name(struct lock_list *l, const char *name, void *data)
{
	struct keys keys;
	int server = -1;

	if (l->primaries.count == 0)
		return lock_list_add(l, name, 0, data);

	if (keys_init(&keys, l->query->cfg->prefix, name) == -1)
		return fault_set_no_memory(&l->query->outcome->fault);
	if (keys_share_cluster_slot(&keys))
		server = primaries_index_of_key(&l->primaries, keys.name[KEY_LOCK]);
	keys_destroy(&keys);

	return server == -1 ? 1 : lock_list_add(l, name, server, data);
}

int
lock_list_add_job(struct lock_list *l, const char *name, void *data)
{
	int status = lock_list_add_name(l, name, data);

	if (status == 1)
		return fault_set(&l->query->outcome->fault, FAULT_UNAVAILABLE, 0,
		    "no primary of the cluster has all keys of the job '%.100s'", name);
	return status;
}

static int
compare_server_and_name(const void *a, const void *b)
{
	const struct listed_lock *one = a, *other = b;

	if (one->server != other->server)
		return one->server < other->server ? -1 : 1;
	return strcmp(one->name, other->name);
}

void
lock_list_sort(struct lock_list *l)
{
	size_t n = 0;

	if (l->count == 0)
		return;

	qsort(l->locks, l->count, sizeof(*l->locks), compare_server_and_name);
	for (size_t i = 1; i < l->count; i++)
		if (compare_server_and_name(&l->locks[n], &l->locks[i]) != 0)
			l->locks[++n] = l->locks[i];
		else
			free(l->locks[i].name);
	l->count = n + 1;
}

static int
pass_on_answer(void *arg, const struct answer *answer)
{
	struct batch *b = arg;

	return b->question->answer(b->question->arg, b->next++, answer);
}

/* The Sentinels confirm only the last answer of a batch.  If they name a new primary, the earlier
 * changes of the batch may have been lost with the old primary, so the whole batch is sent
 * again. */
static int
send_batch(struct query *q, struct batch *b, struct listed_lock *first, size_t count)
{
	struct question question = b->question->question;
	int moves;

	question.lock = b->locks;
	do {
		moves = q->moves;
		b->next = first;
		if (query_ask_about_locks(q, &question, count, pass_on_answer, b) == -1)
			return -1;
	} while (q->moves != moves && question.op != LOCK_STATUS);
	return 0;
}

static int
ask_batch(struct query *q, const struct lock_list_question *question, struct listed_lock *first,
    size_t count)
{
	struct batch *b = calloc(1, sizeof(*b));
	int status = 0;

	if (b == NULL)
		return fault_set_no_memory(&q->outcome->fault);

	b->question = question;
	for (size_t i = 0; status == 0 && i < count; i++) {
		b->locks[i].spec.database = q->cfg->endpoint.db;
		if (keys_init(&b->locks[i].spec.keys, q->cfg->prefix, first[i].name) == -1)
			status = fault_set_no_memory(&q->outcome->fault);
		else if (question->prepare != NULL)
			question->prepare(&first[i], &b->locks[i]);
	}
	if (status == 0)
		status = send_batch(q, b, first, count);

	for (size_t i = 0; i < count; i++)
		keys_destroy(&b->locks[i].spec.keys);
	free(b);
	return status;
}

int
lock_list_ask(struct lock_list *l, const struct lock_list_question *question)
{
	size_t count;

	for (size_t at = 0; at < l->count; at += count) {
		for (count = 1; count < BACKEND_BATCH_MAX && at + count < l->count; count++)
			if (l->locks[at + count].server != l->locks[at].server)
				break;

		if (lock_list_switch_server(l, l->locks[at].server) == -1 ||
		    ask_batch(l->query, question, &l->locks[at], count) == -1)
			return -1;
	}
	return 0;
}
