/* SPDX-License-Identifier: MIT */
#include "net/name_cache.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct name {
	struct name *next;
	int64_t last_round;
	int64_t answered_round;
	struct addresses addresses; /* without a port */
	char host[];
};

/* The names are never freed, because a lookup can outlive everything that has asked for it. */
static struct {
	pthread_once_t once;
	pthread_mutex_t mutex;
	struct name *names;
} cache = { PTHREAD_ONCE_INIT, PTHREAD_MUTEX_INITIALIZER, NULL };

static void
lock_cache(void)
{
	pthread_mutex_lock(&cache.mutex);
}

static void
unlock_cache(void)
{
	pthread_mutex_unlock(&cache.mutex);
}

/* If a thread held the mutex during fork(2), nobody would unlock it in the child. */
static void
guard_forks(void)
{
	(void)pthread_atfork(lock_cache, unlock_cache, unlock_cache);
}

static struct name *
find_name(const char *host)
{
	struct name *name = cache.names;

	while (name != NULL && strcmp(name->host, host) != 0)
		name = name->next;
	return name;
}

static struct name *
add_name(const char *host)
{
	size_t size = strlen(host) + 1;
	struct name *name = calloc(1, sizeof(*name) + size);

	if (name == NULL)
		return NULL;

	memcpy(name->host, host, size);
	name->next = cache.names;
	cache.names = name;
	return name;
}

int64_t
name_cache_begin_round(const char *host)
{
	pthread_once(&cache.once, guard_forks);

	lock_cache();
	struct name *name = find_name(host);
	if (name == NULL)
		name = add_name(host);
	int64_t round = name != NULL ? ++name->last_round : -1;
	unlock_cache();

	return round;
}

void
name_cache_store(const char *host, int64_t round, const struct addresses *found)
{
	lock_cache();
	struct name *name = find_name(host);
	if (round > name->answered_round) {
		name->answered_round = round;
		name->addresses = *found;
	} else if (round == name->answered_round) {
		struct addresses both = { .count = 0 };

		addresses_add_in_turn(&both, found, &name->addresses);
		name->addresses = both;
	}
	unlock_cache();
}

void
name_cache_recall(const char *host, int port, struct addresses *list)
{
	struct addresses known = { .count = 0 };

	lock_cache();
	const struct name *name = find_name(host);
	if (name != NULL)
		known = name->addresses;
	unlock_cache();

	addresses_set_port(&known, port);
	for (int i = 0; i < known.count; i++)
		addresses_add(list, &known.at[i].u, known.at[i].len);
}
