/* SPDX-License-Identifier: MIT */
#include "job_keys.h"

#include <stdio.h>
#include <string.h>

const struct object *
job_keys_find(struct store *data, const char *kind, const struct text *lock)
{
	char key[60];

	snprintf(key, sizeof(key), "rlock:%s:{%s}", kind, lock->data);
	return store_find(data, key, strlen(key));
}

bool
job_keys_are_equal(const struct object *a, const struct object *b)
{
	if (a == NULL || b == NULL)
		return a == b;
	if (a->expires_at != b->expires_at || a->is_set != b->is_set)
		return false;
	if (!a->is_set)
		return text_is(&a->value, b->value.data, b->value.len);

	for (int i = 0; i < a->count && i < b->count; i++) {
		const struct member *m = &b->members[i];

		if (a->members[i].score != m->score ||
		    !text_is(&a->members[i].name, m->name.data, m->name.len))
			return false;
	}
	return a->count == b->count;
}

bool
job_keys_is_held_back(struct store *data, const struct text *lock)
{
	const struct object *o = job_keys_find(data, "outage", lock);

	return o != NULL && text_is(&o->value, "wait", 4);
}

struct text
job_keys_read_field(struct store *data, const struct text *lock, const char *name)
{
	const struct object *o = job_keys_find(data, "schedules", lock);
	size_t name_len = strlen(name);

	for (size_t at = 0, len; o != NULL && at < o->value.len; at += len + 1) {
		char *field = o->value.data + at;

		len = strcspn(field, "\t\n");
		if (strncmp(field, name, name_len) == 0 && field[name_len] == '=')
			return (struct text) { field + name_len + 1, len - name_len - 1 };
	}
	return (struct text) { 0 };
}

const struct run *
job_keys_find_run(struct store *data, const struct text *lock, const char *name)
{
	struct text field = job_keys_read_field(data, lock, name);
	int token;

	return field.len > 0 ? run_of_token(&field, &token) : NULL;
}
