/* SPDX-License-Identifier: MIT */
/*
 * script_cache: the scripts that the simulated server has seen, and that EVALSHA can therefore name.
 * It knows only rlock's own scripts, and takes their digests from the build.
 */
#include <string.h>

#include "protocol/script.h"
#include "redis.h"

/* Returns the row for the script of this EVAL or EVALSHA.  For another script, that is the last. */
static const struct script_digest *
find_row(const struct words *w)
{
	bool is_digest = word_is(w, 0, "EVALSHA");
	const struct script_digest *row = script_digests;

	while (row->text != NULL && strcmp(is_digest ? row->digest : row->text, w->at[1].data) != 0)
		row++;
	return row;
}

static uint64_t
bit_of(const struct script_digest *row)
{
	return row->text != NULL ? UINT64_C(1) << (row - script_digests) : 0;
}

bool
script_cache_is_call(const struct words *w)
{
	return word_is(w, 0, "EVAL") || word_is(w, 0, "EVALSHA");
}

struct words
script_cache_expand(const struct words *w)
{
	const struct script_digest *row = find_row(w);
	struct words whole = *w;

	if (row->text != NULL)
		whole.at[1] = (struct text) { (char *)(uintptr_t)row->text, strlen(row->text) };
	return whole;
}

bool
script_cache_load(struct redis *r, const struct words *w)
{
	if (word_is(w, 0, "EVALSHA"))
		return (r->cached_scripts & bit_of(find_row(w))) != 0;

	r->cached_scripts |= bit_of(find_row(w));
	return true;
}
