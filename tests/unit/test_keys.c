/* SPDX-License-Identifier: MIT */
/*
 * keys: the names of a lock's keys, and that they are in one slot of a
 * cluster, and never each other's.
 */
#include <stdlib.h>

#include "check.h"
#include "protocol/keys.h"

/* CRC16 (XMODEM) of the hash tag, else of all, mod 16384: the cluster
 * specification, "Key distribution model". */
static unsigned
slot_of(const char *key)
{
	const char *end = key + strlen(key), *open = strchr(key, '{');
	const char *close = open == NULL ? NULL : strchr(open, '}');
	unsigned crc = 0;
	int bit;

	if (close != NULL && close != open + 1) {
		key = open + 1;
		end = close;
	}
	for (; key < end; key++) {
		crc ^= (unsigned)(unsigned char)*key << 8;
		for (bit = 0; bit < 8; bit++)
			crc = ((crc << 1) ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
	}
	return crc % 16384;
}

static void
slots_of_the_specification(void)
{
	CHECK_EQ(slot_of("123456789"), 0x31c3 % 16384);
	CHECK_EQ(slot_of("foo"), 12182);
	CHECK_EQ(slot_of("a{foo}b"), 12182);
	CHECK_EQ(slot_of("{}foo"), 9500);
}

static void
names(void)
{
	static const struct {
		const char *prefix, *key, *lock, *queue, *holds;
	} rows[] = {
		{ "lock:", "job", "lock:job", "rlock:queue:{lock:job}", "rlock:holds:{lock:job}" },
		{ "", "job", "job", "rlock:queue:{job}", "rlock:holds:{job}" },
		{ "lock:", "{job}", "lock:{job}", "rlock:queue=lock:{job}",
		    "rlock:holds=lock:{job}" },
		{ "a{b}c", "d", "a{b}cd", "rlock:queue=a{b}cd", "rlock:holds=a{b}cd" },
		{ "a{", "b}c", "a{b}c", "rlock:queue=a{b}c", "rlock:holds=a{b}c" },
		/* None of these has a hash tag. */
		{ "lock:", "a{b", "lock:a{b", "rlock:queue:{lock:a{b}", "rlock:holds:{lock:a{b}" },
		{ "lock:", "{}", "lock:{}", "rlock:queue:{lock:{}}", "rlock:holds:{lock:{}}" },
		{ "lock:", "{}{x}", "lock:{}{x}", "rlock:queue:{lock:{}{x}}",
		    "rlock:holds:{lock:{}{x}}" },
		{ "lock:", "a}b", "lock:a}b", "rlock:queue:{lock:a}b}", "rlock:holds:{lock:a}b}" },
		{ "lock:", "}{", "lock:}{", "rlock:queue:{lock:}{}", "rlock:holds:{lock:}{}" },
		/* Bytes are bytes. */
		{ "lock:", "\xff \n\"'*?[", "lock:\xff \n\"'*?[",
		    "rlock:queue:{lock:\xff \n\"'*?[}", "rlock:holds:{lock:\xff \n\"'*?[}" },
	};
	struct keys keys;
	size_t i;

	for (i = 0; i < CHECK_COUNT(rows); i++) {
		CHECK_EQ(keys_init(&keys, rows[i].prefix, rows[i].key), 0);
		CHECK_STR(keys.name[KEY_LOCK], rows[i].lock);
		CHECK_STR(keys.name[KEY_QUEUE], rows[i].queue);
		CHECK_STR(keys.name[KEY_NESTED], rows[i].holds);
		keys_destroy(&keys);
	}
}

/* Every name of up to 5 of these: with a tag, or without a '}', one slot. */
static void
one_slot(void)
{
	static const char letters[] = "ab{}:";
	char name[6];
	unsigned n, rest;
	size_t len;
	struct keys keys;
	const char *open, *close;

	for (n = 1; n < 15625; n++) {
		len = 0;
		for (rest = n; rest > 0 && len < 5; rest /= 5)
			name[len++] = letters[rest % 5];
		name[len] = '\0';
		CHECK_EQ(keys_init(&keys, "", name), 0);
		open = strchr(name, '{');
		close = open == NULL ? NULL : strchr(open, '}');
		if ((close != NULL && close > open + 1) || strchr(name, '}') == NULL) {
			check_eq(slot_of(keys.name[KEY_QUEUE]), slot_of(keys.name[KEY_LOCK]), name,
			    __FILE__, __LINE__);
			check_eq(slot_of(keys.name[KEY_NESTED]), slot_of(keys.name[KEY_LOCK]), name,
			    __FILE__, __LINE__);
		}
		keys_destroy(&keys);
	}
}

/* Two locks never share a side key, nor is one the other's lock. */
static void
never_anothers(void)
{
	static const char *const locks[] = {
		"a",
		"{a}",
		"{a}b",
		"a{b}",
		"{{a}",
		"{a}}",
		"a}",
		"{a",
		"{}",
		"{}a",
		"queue",
		":{a}",
		"=a",
		"={a}",
		"queue:{a}",
		"a ",
	};
	struct keys a, b;
	size_t i, j;

	for (i = 0; i < CHECK_COUNT(locks); i++) {
		CHECK_EQ(keys_init(&a, "", locks[i]), 0);
		CHECK(strcmp(a.name[KEY_QUEUE], a.name[KEY_NESTED]) != 0);
		for (j = 0; j < CHECK_COUNT(locks); j++) {
			CHECK_EQ(keys_init(&b, "", locks[j]), 0);
			if (i != j) {
				CHECK(strcmp(a.name[KEY_QUEUE], b.name[KEY_QUEUE]) != 0);
				CHECK(strcmp(a.name[KEY_NESTED], b.name[KEY_NESTED]) != 0);
			}
			CHECK(strcmp(a.name[KEY_QUEUE], b.name[KEY_LOCK]) != 0);
			CHECK(strcmp(a.name[KEY_QUEUE], b.name[KEY_NESTED]) != 0);
			CHECK(strcmp(a.name[KEY_NESTED], b.name[KEY_LOCK]) != 0);
			keys_destroy(&b);
		}
		/* Side keys begin with what no lock may begin with. */
		CHECK_EQ(strncmp(a.name[KEY_QUEUE], "rlock:", 6), 0);
		CHECK_EQ(strncmp(a.name[KEY_NESTED], "rlock:", 6), 0);
		keys_destroy(&a);
	}
}

static void
long_names(void)
{
	char *name = malloc(70001);
	struct keys keys;

	CHECK(name != NULL);
	if (name == NULL)
		return;
	memset(name, 'x', 70000);
	name[70000] = '\0';
	CHECK_EQ(keys_init(&keys, name, name), 0);
	CHECK_EQ(strlen(keys.name[KEY_LOCK]), 140000);
	CHECK_EQ(strlen(keys.name[KEY_QUEUE]), 140000 + strlen("rlock:queue:{}"));
	CHECK_EQ(keys.name[KEY_QUEUE][strlen(keys.name[KEY_QUEUE]) - 1], '}');
	keys_destroy(&keys);
	CHECK(keys.name[KEY_LOCK] == NULL && keys.name[KEY_QUEUE] == NULL &&
	    keys.name[KEY_NESTED] == NULL);
	keys_destroy(&keys); /* twice does no harm */
	free(name);
}

/* keys_cluster_slot against the other way to count it, keys_share_cluster_slot against all keys. */
static void
slots_and_meeting(void)
{
	static const char *const names[] = { "a", "foo", "a{foo}b", "{}", "}{", "a{", "a}", "{{b}}",
		"a{}b{c}", "x{y}z}", "\xff\xfe" };
	struct keys keys;
	bool same;
	size_t i;

	for (i = 0; i < CHECK_COUNT(names); i++) {
		CHECK_EQ(keys_cluster_slot(names[i]), slot_of(names[i]));
		CHECK_EQ(keys_init(&keys, "lock:", names[i]), 0);
		same = slot_of(keys.name[KEY_QUEUE]) == slot_of(keys.name[KEY_LOCK]) &&
		    slot_of(keys.name[KEY_FENCE]) == slot_of(keys.name[KEY_LOCK]) &&
		    slot_of(keys.name[KEY_NEWEST]) == slot_of(keys.name[KEY_LOCK]) &&
		    slot_of(keys.name[KEY_JOB]) == slot_of(keys.name[KEY_LOCK]) &&
		    slot_of(keys.name[KEY_RUNS]) == slot_of(keys.name[KEY_LOCK]);
		CHECK_EQ(keys_share_cluster_slot(&keys), same);
		keys_destroy(&keys);
	}
}

/* The name of a side key leads back to its lock, and no other key does. */
static void
back_to_the_lock(void)
{
	static const char *const names[] = { "a", "foo", "a{foo}b", "{}", "}{", "a{", "a}", "{{b}}",
		"a{}b{c}", "x{y}z}", "\xff\xfe" };
	static const char *const others[] = { "", "lock:a", "rlock:", "rlock:job",
		"rlock:job:", "rlock:job:{", "rlock:job:a", "rlock:jobs:{a}", "rlock:runs:{a}",
		"rlock:job:{a", "xrlock:job:{a}" };
	struct keys keys;
	const char *lock;
	size_t i, len;

	for (i = 0; i < CHECK_COUNT(names); i++) {
		CHECK_EQ(keys_init(&keys, "lock:", names[i]), 0);
		lock = keys_find_lock_name(keys.name[KEY_JOB], "job", &len);
		CHECK(lock != NULL && len == strlen(keys.name[KEY_LOCK]) &&
		    memcmp(lock, keys.name[KEY_LOCK], len) == 0);
		CHECK(keys_find_lock_name(keys.name[KEY_RUNS], "job", &len) == NULL);
		keys_destroy(&keys);
	}
	for (i = 0; i < CHECK_COUNT(others); i++)
		CHECK(keys_find_lock_name(others[i], "job", &len) == NULL);
}

int
main(void)
{
	CHECK_RUN(slots_of_the_specification);
	CHECK_RUN(names);
	CHECK_RUN(one_slot);
	CHECK_RUN(never_anothers);
	CHECK_RUN(long_names);
	CHECK_RUN(slots_and_meeting);
	CHECK_RUN(back_to_the_lock);
	return check_done();
}
