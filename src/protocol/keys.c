/* SPDX-License-Identifier: MIT */
#include "protocol/keys.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "util/buf.h"

/*
 * A hash tag is the text between the first '{' and the next '}' of a key, if it is not empty.  A
 * cluster stores all keys with the same hash tag on the same server.  Source: "Redis cluster
 * specification", section "Hash tags".
 */
static bool
has_hash_tag(const char *name)
{
	const char *open = strchr(name, '{');
	const char *close = open == NULL ? NULL : strchr(open, '}');

	return close != NULL && close > open + 1;
}

static char *
take_string(struct buf *text)
{
	if (buf_to_string(text) != NULL)
		return text->data;
	buf_free(text);
	return NULL;
}

/* Returns "rlock:KIND:{LOCK}", or NULL if there is no memory.  The braces make
 * a cluster store this key on the same server as the lock.  If the lock's name
 * has a hash tag already, "rlock:KIND=LOCK" keeps that tag. */
static char *
make_key(const char *kind, const char *lock)
{
	struct buf key = { 0 };

	buf_printf(&key, has_hash_tag(lock) ? "rlock:%s=%s" : "rlock:%s:{%s}",
	    kind, lock);
	return take_string(&key);
}

int
keys_init(struct keys *keys, const char *prefix, const char *key)
{
	struct buf name = { 0 };
	const char *lock;

	memset(keys, 0, sizeof(*keys));
	buf_printf(&name, "%s%s", prefix, key);
	if ((lock = keys->lock = take_string(&name)) == NULL)
		return -1;
	if ((keys->queue = make_key("queue", lock)) != NULL &&
	    (keys->nested = make_key("holds", lock)) != NULL &&
	    (keys->done = make_key("done", lock)) != NULL &&
	    (keys->fence = make_key("fence", lock)) != NULL &&
	    (keys->newest = make_key("newest", lock)) != NULL &&
	    (keys->job = make_key("job", lock)) != NULL &&
	    (keys->runs = make_key("runs", lock)) != NULL &&
	    (keys->period = make_key("period", lock)) != NULL &&
	    (keys->schedules = make_key("schedules", lock)) != NULL &&
	    (keys->stop = make_key("stop", lock)) != NULL &&
	    (keys->outage = make_key("outage", lock)) != NULL)
		return 0;
	keys_destroy(keys);
	return -1;
}

/* Returns a pointer to LOCK in the key name "rlock:KIND:{LOCK}" or "rlock:KIND=LOCK", and sets *len
 * to the length of LOCK.  Returns NULL if the name has another form or another KIND. */
const char *
keys_find_lock_name(const char *name, const char *kind, size_t *len)
{
	size_t skip = strlen("rlock:") + strlen(kind);

	if (strncmp(name, "rlock:", 6) != 0 ||
	    strncmp(name + 6, kind, strlen(kind)) != 0)
		return NULL;
	name += skip;
	*len = strlen(name);
	if (name[0] == '=') {
		(*len)--;
		return name + 1;
	}
	if (*len < 3 || name[0] != ':' || name[1] != '{' ||
	    name[*len - 1] != '}')
		return NULL;
	*len -= 3;
	return name + 2;
}

/* CRC-16/XMODEM: polynomial 0x1021, not reflected, initial value 0.  Source: "Redis cluster
 * specification", appendix A. */
static uint16_t
compute_crc16(const void *data, size_t len)
{
	const unsigned char *p = data;
	unsigned int crc = 0, bit;

	for (; len > 0; len--, p++) {
		crc ^= (unsigned int)*p << 8;
		for (bit = 0; bit < 8; bit++)
			crc =
			    (crc & 0x8000) != 0 ? crc << 1 ^ 0x1021 : crc << 1;
		crc &= 0xffff;
	}
	return (uint16_t)crc;
}

/* Returns the hash slot of a key: the number by which a cluster chooses the server that stores
 * it. */
int
keys_cluster_slot(const char *key)
{
	size_t len = strlen(key);

	if (has_hash_tag(key)) {
		key = strchr(key, '{') + 1;
		len = strcspn(key, "}");
	}
	return compute_crc16(key, len) % 16384;
}

/* Do all keys of the lock have the same hash slot?  If not, a cluster refuses rlock's scripts. */
bool
keys_share_cluster_slot(const struct keys *keys)
{
	int slot = keys_cluster_slot(keys->lock);

	return keys_cluster_slot(keys->queue) == slot &&
	    keys_cluster_slot(keys->nested) == slot &&
	    keys_cluster_slot(keys->done) == slot &&
	    keys_cluster_slot(keys->fence) == slot &&
	    keys_cluster_slot(keys->newest) == slot &&
	    keys_cluster_slot(keys->job) == slot &&
	    keys_cluster_slot(keys->runs) == slot &&
	    keys_cluster_slot(keys->period) == slot &&
	    keys_cluster_slot(keys->schedules) == slot &&
	    keys_cluster_slot(keys->outage) == slot;
}

void
keys_destroy(struct keys *keys)
{
	free(keys->lock);
	free(keys->queue);
	free(keys->nested);
	free(keys->done);
	free(keys->fence);
	free(keys->newest);
	free(keys->job);
	free(keys->runs);
	free(keys->outage);
	free(keys->period);
	free(keys->schedules);
	free(keys->stop);
	memset(keys, 0, sizeof(*keys));
}
