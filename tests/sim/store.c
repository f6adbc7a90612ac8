/* SPDX-License-Identifier: MIT */
/*
 * store: keeps the objects.  As in Redis, a sorted set without members does not
 * exist, and an expired object is deleted when somebody looks for it.
 */
#include "store.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void *
resize(void *memory, size_t size)
{
	void *resized = realloc(memory, size);

	if (resized == NULL) {
		perror("realloc");
		exit(EXIT_FAILURE);
	}
	return resized;
}

void *
allocate_zeroed(size_t size)
{
	return memset(resize(NULL, size), 0, size);
}

bool
text_is(const struct text *t, const char *data, size_t len)
{
	return t->len == len && memcmp(t->data, data, len) == 0;
}

struct text
text_copy(const char *data, size_t len)
{
	struct text copy = { malloc(len + 1), len };

	memcpy(copy.data, data, len);
	copy.data[len] = '\0';
	return copy;
}

static void
free_object(struct object *o)
{
	int i;

	for (i = 0; i < o->count; i++)
		free(o->members[i].name.data);
	free(o->members);
	free(o->value.data);
	free(o->key.data);
	free(o);
}

static void
append(struct store *s, struct object *o)
{
	if (s->count == s->room) {
		s->room = s->room * 2 + 8;
		s->objects = resize(s->objects, sizeof(o) * (size_t)s->room);
	}
	s->objects[s->count++] = o;
}

struct object *
store_find(struct store *s, const char *key, size_t len)
{
	struct object *o;
	int i;

	for (i = 0; i < s->count; i++) {
		o = s->objects[i];
		if (!text_is(&o->key, key, len))
			continue;
		if (o->expires_at == 0 || s->now_ms <= o->expires_at)
			return o;
		store_delete(s, o);
		break;
	}
	return NULL;
}

struct object *
store_add(struct store *s, const char *key, size_t len, bool is_set)
{
	struct object *o = allocate_zeroed(sizeof(*o));

	o->key = text_copy(key, len);
	o->is_set = is_set;
	append(s, o);
	return o;
}

void
store_delete(struct store *s, struct object *o)
{
	int i = 0;

	while (s->objects[i] != o)
		i++;
	s->objects[i] = s->objects[--s->count];
	free_object(o);
}

void
store_clear(struct store *s)
{
	while (s->count > 0)
		free_object(s->objects[--s->count]);
}

void
store_copy(struct store *to, const struct store *from)
{
	const struct member *m;
	const struct object *o;
	struct object *copy;
	int i;

	store_clear(to);
	for (i = 0; i < from->count; i++) {
		o = from->objects[i];
		copy = store_add(to, o->key.data, o->key.len, o->is_set);
		copy->expires_at = o->expires_at;
		if (!o->is_set)
			copy->value = text_copy(o->value.data, o->value.len);
		for (m = o->members; m < o->members + o->count; m++)
			set_add(copy, m->score, m->name.data, m->name.len);
	}
}

int
set_find(const struct object *o, const char *name, size_t len)
{
	int i;

	for (i = 0; i < o->count; i++)
		if (text_is(&o->members[i].name, name, len))
			return i;
	return -1;
}

static bool
comes_before(double score, const char *name, size_t len, const struct member *m)
{
	size_t both = len < m->name.len ? len : m->name.len;
	int order;

	if (score != m->score)
		return score < m->score;
	order = memcmp(name, m->name.data, both);
	return order < 0 || (order == 0 && len < m->name.len);
}

void
set_add(struct object *o, double score, const char *name, size_t len)
{
	int at = o->count;

	while (at > 0 && comes_before(score, name, len, &o->members[at - 1]))
		at--;
	if (o->count == o->room) {
		o->room = o->room * 2 + 4;
		o->members = resize(o->members, sizeof(*o->members) * (size_t)o->room);
	}
	memmove(o->members + at + 1, o->members + at,
	    sizeof(*o->members) * (size_t)(o->count - at));
	o->members[at].score = score;
	o->members[at].name = text_copy(name, len);
	o->count++;
}

void
set_remove(struct object *o, int first, int count)
{
	int i;

	for (i = first; i < first + count; i++)
		free(o->members[i].name.data);
	o->count -= count;
	memmove(o->members + first, o->members + first + count,
	    sizeof(*o->members) * (size_t)(o->count - first));
}
