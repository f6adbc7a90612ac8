/* SPDX-License-Identifier: MIT */
#include "options/shard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/parse.h"
#include "util/text.h"

/* --shard ID/N chooses one of N locks by the checksum of ID.  Appends ':' and the number
 * of that lock to cfg->key. */
int
shard_append_number(struct config *cfg, struct fault *fault)
{
	const char *id = cfg->shard_arg, *slash, *why = "has no '/'";
	int64_t count;
	size_t cap;

	slash = strrchr(id, '/');
	if (slash == id)
		why = "has no ID";
	if (slash == NULL || slash == id ||
	    parse_count(slash + 1, 1, CONFIG_SHARDS_MAX, &count, &why) == -1)
		return fault_set(fault, FAULT_USAGE, 0,
		    "option --shard: '%.200s' %s (write ID/N, with N from 1 to %d)",
		    id, why, CONFIG_SHARDS_MAX);
	cfg->shard =
	    (int)(text_crc32(id, (size_t)(slash - id)) % (uint32_t)count);
	cap = strlen(cfg->key) + 16;
	if ((cfg->owned_key = malloc(cap)) == NULL)
		return fault_set_no_memory(fault);
	snprintf(cfg->owned_key, cap, "%s:%d", cfg->key, cfg->shard);
	cfg->key = cfg->owned_key;
	return 0;
}
