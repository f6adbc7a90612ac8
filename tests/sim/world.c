/* SPDX-License-Identifier: MIT */
/*
 * world: keeps the events in a heap, ordered by time.
 */
#include "world.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "pool.h"
#include "store.h"

int64_t world_now;
FILE *trace_file;

static uint64_t random_state[2];
static struct event **events;
static size_t count, room;
static uint64_t scheduled;

/* --- chance ---------------------------------------------------------------- */

/* Vigna's xorshift128+. */
uint64_t
pick_bits(void)
{
	uint64_t a = random_state[0], b = random_state[1];

	random_state[0] = b;
	a ^= a << 23;
	random_state[1] = a ^ b ^ (a >> 17) ^ (b >> 26);
	return random_state[1] + b;
}

int
pick(int n)
{
	return (int)(((pick_bits() >> 32) * (uint64_t)n) >> 32);
}

int64_t
between(int64_t low, int64_t high)
{
	return low + (int64_t)(pick_bits() % (uint64_t)(high - low + 1));
}

bool
one_in(int n)
{
	return pick(n) == 0;
}

/* --- events ---------------------------------------------------------------- */

static bool
is_before(const struct event *a, const struct event *b)
{
	return a->at != b->at ? a->at < b->at : a->order < b->order;
}

static void
insert(struct event *e)
{
	size_t i;

	if (count == room) {
		room = room * 2 + 64;
		events = resize(events, sizeof(*events) * room);
	}
	for (i = count++; i > 0 && is_before(e, events[(i - 1) / 2]); i = (i - 1) / 2)
		events[i] = events[(i - 1) / 2];
	events[i] = e;
}

static struct event *
take_first(void)
{
	struct event *first = events[0], *last = events[--count];
	size_t i, child;

	for (i = 0; (child = 2 * i + 1) < count; i = child) {
		if (child + 1 < count && is_before(events[child + 1], events[child]))
			child++;
		if (!is_before(events[child], last))
			break;
		events[i] = events[child];
	}
	events[i] = last;
	return first;
}

static struct event *
new_event(int64_t at, uint64_t order, size_t len)
{
	struct event *e = pool_get(sizeof(*e) + len);

	e->at = at < world_now ? world_now : at;
	e->order = order;
	e->len = len;
	return e;
}

static void
drop(struct event *e)
{
	pool_put(e, sizeof(*e) + e->len);
}

void
event_with_data(int64_t at, void (*fn)(const struct event *), void *object, int64_t number,
    const void *data, size_t len)
{
	struct event *e = new_event(at, scheduled++, len);

	e->fn = fn;
	e->object = object;
	e->number = number;
	if (len > 0)
		memcpy(e->data, data, len);
	insert(e);
}

void
event_at(int64_t at, void (*fn)(const struct event *), void *object, int64_t number)
{
	event_with_data(at, fn, object, number, NULL, 0);
}

void
event_postpone(const struct event *old, int64_t at)
{
	struct event *e = new_event(at, old->order, old->len);

	e->fn = old->fn;
	e->object = old->object;
	e->number = old->number;
	memcpy(e->data, old->data, old->len);
	insert(e);
}

bool
world_step(void)
{
	struct event *e;

	if (count == 0)
		return false;
	e = take_first();
	world_now = e->at;
	e->fn(e);
	drop(e);
	return true;
}

void
world_begin(uint64_t seed)
{
	int i;

	while (count > 0)
		drop(events[--count]);
	world_now = 0;
	scheduled = 0;
	random_state[0] = seed * 0x9e3779b97f4a7c15u + 1;
	random_state[1] = seed ^ 0xbf58476d1ce4e5b9u;
	for (i = 0; i < 8; i++)
		(void)pick_bits();
}

/* --- trace ----------------------------------------------------------------- */

void
trace(int who, const char *fmt, ...)
{
	char name[20];
	va_list ap;

	if (trace_file == NULL)
		return;
	if (who >= 0)
		snprintf(name, sizeof(name), "rlock %d", who);
	fprintf(trace_file, "%10.4f  %-9s ", (double)world_now / 1e6,
	    who == TRACE_SERVER	   ? "server" :
		who == TRACE_FAULT ? "fault" :
		who == TRACE_RULE  ? "BROKEN" :
				     name);
	va_start(ap, fmt);
	vfprintf(trace_file, fmt, ap);
	va_end(ap);
	putc('\n', trace_file);
}
