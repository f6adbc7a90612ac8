/* SPDX-License-Identifier: MIT */
/*
 * script: EVAL of the simulated server, by the same Lua 5.1 that Redis has
 * inside.  As there, a script's call writes its reply as the protocol has it,
 * and that is read back into a Lua value.
 */
#include <lauxlib.h>
#include <lua.h>
#include <lualib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "pool.h"
#include "redis.h"

#define SCRIPTS_MAX 64

static lua_State *lua;
static struct redis *running; /* the server whose script runs */

/* --- from the protocol to Lua ---------------------------------------------- */

/* Push {FIELD=text}, as scripts see a status or an error. */
static void
push_word(const char *field, const char *text, size_t len)
{
	lua_createtable(lua, 0, 1);
	lua_pushlstring(lua, text, len);
	lua_setfield(lua, -2, field);
}

/* Push the value of the reply at `at`; returns what follows it. */
static const char *
push_reply(const char *at, const char *end)
{
	const char *next = (const char *)memchr(at, '\n', (size_t)(end - at)) + 1;
	size_t len = (size_t)(next - at) - 3;
	int64_t i, number;

	switch (*at) {
	case '+':
		push_word("ok", at + 1, len);
		return next;
	case '-':
		push_word("err", at + 1, len);
		return next;
	case ':':
		lua_pushnumber(lua, (lua_Number)read_integer(at + 1));
		return next;
	case '$':
		number = read_integer(at + 1);
		if (number == -1) {
			lua_pushboolean(lua, 0);
			return next;
		}
		lua_pushlstring(lua, next, (size_t)number);
		return next + number + 2;
	default: /* '*' */
		number = read_integer(at + 1);
		lua_createtable(lua, (int)number, 0);
		for (i = 1; i <= number; i++) {
			next = push_reply(next, end);
			lua_rawseti(lua, -2, (int)i);
		}
		return next;
	}
}

/* --- from Lua to the protocol ---------------------------------------------- */

static void put_value(struct buf *);

/* Put the table on top of the stack: a status, an error, or a list. */
static void
put_table(struct buf *reply)
{
	int i, count = 0;

	lua_getfield(lua, -1, "err");
	if (lua_isstring(lua, -1)) {
		put_error(reply, lua_tostring(lua, -1));
		lua_pop(lua, 1);
		return;
	}
	lua_getfield(lua, -2, "ok");
	if (lua_isstring(lua, -1)) {
		put_status(reply, lua_tostring(lua, -1));
		lua_pop(lua, 2);
		return;
	}
	lua_pop(lua, 2);
	/* A list ends before its first nil. */
	for (;; count++) {
		lua_rawgeti(lua, -1, count + 1);
		if (lua_isnil(lua, -1))
			break;
		lua_pop(lua, 1);
	}
	lua_pop(lua, 1);
	put_array(reply, count);
	for (i = 1; i <= count; i++) {
		lua_rawgeti(lua, -1, i);
		put_value(reply);
	}
}

/* Put the value on top of the stack, and remove it from there. */
static void
put_value(struct buf *reply)
{
	const char *text;
	size_t len;

	switch (lua_type(lua, -1)) {
	case LUA_TSTRING:
		text = lua_tolstring(lua, -1, &len);
		put_text(reply, text, len);
		break;
	case LUA_TNUMBER:
		put_integer(reply, (int64_t)lua_tonumber(lua, -1));
		break;
	case LUA_TBOOLEAN:
		if (lua_toboolean(lua, -1))
			put_integer(reply, 1);
		else
			put_null(reply);
		break;
	case LUA_TTABLE:
		put_table(reply);
		break;
	default:
		put_null(reply);
	}
	lua_pop(lua, 1);
}

/* --- redis.call and redis.pcall -------------------------------------------- */

static int
call(bool raises_errors)
{
	struct words w = { .count = lua_gettop(lua) };
	char numbers[WORDS_MAX][40];
	static struct buf reply;
	int i;

	if (w.count == 0 || w.count > WORDS_MAX)
		return luaL_error(lua, "a call with %d words", w.count);
	for (i = 0; i < w.count; i++) {
		if (lua_type(lua, i + 1) == LUA_TNUMBER) {
			w.at[i].data = numbers[i];
			w.at[i].len = (size_t)number_text(numbers[i], lua_tonumber(lua, i + 1));
			numbers[i][w.at[i].len] = '\0';
		} else if (lua_type(lua, i + 1) == LUA_TSTRING) {
			/* Nothing writes there. */
			w.at[i].data = (char *)(uintptr_t)lua_tolstring(lua, i + 1, &w.at[i].len);
		} else
			return luaL_error(lua, "argument %d of a call", i);
	}
	reply.len = 0;
	redis_run(running, &w, &reply);
	push_reply(reply.data, reply.data + reply.len);
	return *reply.data == '-' && raises_errors ? lua_error(lua) : 1;
}

static int
redis_call(lua_State *state)
{
	(void)state;
	return call(true);
}

static int
redis_pcall(lua_State *state)
{
	(void)state;
	return call(false);
}

/* Scripts ask only about EVALSHA. */
static int
redis_acl_check_cmd(lua_State *state)
{
	lua_pushboolean(state, running->on_denied_digest == NULL);
	return 1;
}

/* --- EVAL ------------------------------------------------------------------ */

static void *
allocate(void *arg, void *old, size_t old_size, size_t size)
{
	void *memory = size > 0 ? pool_get(size) : NULL;

	(void)arg;
	if (old == NULL)
		return memory;
	if (memory != NULL)
		memcpy(memory, old, old_size < size ? old_size : size);
	pool_put(old, old_size);
	return memory;
}

static void
start_lua(void)
{
	lua = lua_newstate(allocate, NULL);
	luaL_openlibs(lua);
	lua_createtable(lua, 0, 2);
	lua_pushcfunction(lua, redis_call);
	lua_setfield(lua, -2, "call");
	lua_pushcfunction(lua, redis_pcall);
	lua_setfield(lua, -2, "pcall");
	lua_pushcfunction(lua, redis_acl_check_cmd);
	lua_setfield(lua, -2, "acl_check_cmd");
	lua_setglobal(lua, "redis");
}

struct text (*redis_replace_script)(const struct text *script);

/* Push the compiled script; each is compiled once. */
static bool
push_script(const struct text *script)
{
	static struct {
		struct text text;
		int reference;
	} compiled[SCRIPTS_MAX];
	static int count;
	int i = 0;

	while (i < count && !text_is(&compiled[i].text, script->data, script->len))
		i++;
	if (i == count) {
		const struct text source =
		    redis_replace_script ? redis_replace_script(script) : *script;

		if (luaL_loadbuffer(lua, source.data, source.len, "@user_script") != 0)
			return false;
		if (count == SCRIPTS_MAX) {
			fprintf(stderr, "redis: more than %d scripts\n", count);
			exit(EXIT_FAILURE);
		}
		compiled[count].text = text_copy(script->data, script->len);
		compiled[count++].reference = luaL_ref(lua, LUA_REGISTRYINDEX);
	}
	lua_rawgeti(lua, LUA_REGISTRYINDEX, compiled[i].reference);
	return true;
}

static void
set_list(const char *name, const struct words *w, int first, int count)
{
	int i;

	lua_createtable(lua, count, 0);
	for (i = 0; i < count; i++) {
		lua_pushlstring(lua, w->at[first + i].data, w->at[first + i].len);
		lua_rawseti(lua, -2, i + 1);
	}
	lua_setglobal(lua, name);
}

void
redis_eval(struct redis *r, const struct words *w, struct buf *reply)
{
	int keys = (int)word_number(w, 2);
	char text[512];

	if (lua == NULL)
		start_lua();
	running = r;
	set_list("KEYS", w, 3, keys);
	set_list("ARGV", w, 3 + keys, w->count - 3 - keys);
	if (push_script(&w->at[1]) && lua_pcall(lua, 0, 1, 0) == 0) {
		put_value(reply);
		return;
	}
	if (lua_istable(lua, -1)) {
		put_value(reply); /* the error of a command */
		return;
	}
	snprintf(text, sizeof(text), "ERR %.400s", lua_tostring(lua, -1));
	lua_pop(lua, 1);
	put_error(reply, text);
}
