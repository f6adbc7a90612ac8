/* SPDX-License-Identifier: MIT */
/*
 * resp: only this file knows that a struct reply is a redisReply, so it also implements
 * protocol/reply.h.
 *
 * This file measures each reply before hiredis sees it, because a limit on the bytes is not enough.
 * hiredis allocates and later visits all elements that an array announces, which takes seconds for
 * "*2147483647".  It also searches a line from its beginning whenever more bytes arrive.
 */
#include "redis/resp.h"

#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "util/parse.h"

#define LINE_MAX_KIB 64
#define REPLY_MAX_MIB 64
/* Each element of an array adds this many bytes to the size of its reply, for the memory that
 * hiredis allocates for it. */
#define VALUE_BYTES 64
/* hiredis frees nested arrays by recursion, which overflows the stack if they are too deep. */
#define DEPTH_MAX 8

struct resp_parser {
	redisReader *reader;
	/* why no more bytes are taken; reported after the complete replies */
	struct fault fault;
	/* The reply that is arriving: */
	int64_t size;
	int depth; /* how many arrays are open */
	/* for each open array, how many of its values have not begun yet */
	int64_t values_due[DEPTH_MAX];
	size_t string_left; /* bytes until the current string has ended */
	size_t line_len;
	char line[24]; /* the beginning of the current line */
	char last;     /* the last byte of the current line so far */
};

static const redisReply *
as_redis_reply(const struct reply *reply)
{
	return (const redisReply *)(const void *)reply;
}

struct resp_parser *
resp_new_parser(void)
{
	struct resp_parser *resp = calloc(1, sizeof(*resp));

	if (resp == NULL)
		return NULL;
	if ((resp->reader = redisReaderCreate()) == NULL) {
		free(resp);
		return NULL;
	}
	return resp;
}

void
resp_free_parser(struct resp_parser *resp)
{
	if (resp != NULL)
		redisReaderFree(resp->reader);
	free(resp);
}

void
resp_append_command(struct buf *out, int argc, const char *const *argv)
{
	buf_printf(out, "*%d\r\n", argc);
	for (int i = 0; i < argc; i++) {
		buf_printf(out, "$%zu\r\n", strlen(argv[i]));
		buf_puts(out, argv[i]);
		buf_puts(out, "\r\n");
	}
}

static int
refuse_other_protocol(struct resp_parser *p)
{
	fault_set(&p->fault, FAULT_SETUP, 0, "the answer does not come from a Redis server");
	/* Probably a wrong port, but perhaps a proxy in trouble. */
	p->fault.retry = RETRY_LATER;
	return -1;
}

/* A line has ended.  Add its length to the size of the reply, and also the size of the string or
 * array that it announces. */
static int
measure_line(struct resp_parser *p)
{
	const int64_t max = REPLY_MAX_MIB << 20;
	bool has_length = p->line[0] == '$' || p->line[0] == '*';
	int64_t n = 0;

	if (p->depth == 0)
		p->size = 0;
	else
		p->values_due[p->depth - 1]--;
	p->size += (int64_t)p->line_len;

	if (has_length && (p->line_len != 5 || memcmp(p->line + 1, "-1", 2) != 0)) {
		if (p->line_len > sizeof(p->line))
			return refuse_other_protocol(p);
		n = parse_digits(p->line + 1, p->line_len - 3, 0, INT64_MAX);
		if (n == -1)
			return refuse_other_protocol(p);

		n = MIN(n, max);
		if (p->line[0] == '$')
			p->string_left = (size_t)n + 2;
		else if (p->depth == DEPTH_MAX)
			return refuse_other_protocol(p);
		else
			p->values_due[p->depth++] = n;
	}
	while (p->depth > 0 && p->values_due[p->depth - 1] == 0)
		p->depth--;

	p->size += p->line[0] == '*' ? n * VALUE_BYTES : n;
	p->line_len = 0;
	if (p->size <= max)
		return 0;
	return fault_set(&p->fault, FAULT_SETUP, 0,
	    "the server's answer is larger than the limit of %d MiB", REPLY_MAX_MIB);
}

static int
measure_byte_of_line(struct resp_parser *p, char c)
{
	bool ends_line = c == '\n' && p->last == '\r';

	if (p->line_len == 0 && (c == '\0' || strchr("+-:$*", c) == NULL))
		return refuse_other_protocol(p);
	if (p->line_len == LINE_MAX_KIB << 10)
		return fault_set(&p->fault, FAULT_SETUP, 0,
		    "a line of the server's answer is longer than the limit of %d KiB",
		    LINE_MAX_KIB);

	if (p->line_len < sizeof(p->line))
		p->line[p->line_len] = c;
	p->line_len++;
	p->last = c;
	if (ends_line)
		return measure_line(p);
	return 0;
}

void
resp_feed(struct resp_parser *p, const char *data, size_t len)
{
	size_t done = 0;

	while (done < len && p->fault.code == FAULT_NONE) {
		size_t n = MIN(p->string_left, len - done);
		p->string_left -= n;
		done += n;
		if (n == 0 && measure_byte_of_line(p, data[done]) == 0)
			done++;
	}

	/* If this fails, redisReaderGetReply returns the error. */
	(void)redisReaderFeed(p->reader, data, done);
}

int
resp_next_reply(struct resp_parser *p, struct reply **reply)
{
	void *r = NULL;

	*reply = NULL;
	if (redisReaderGetReply(p->reader, &r) == REDIS_OK) {
		*reply = r;
		return r == NULL && p->fault.code != FAULT_NONE ? -1 : 0;
	}

	if (p->reader->err != REDIS_ERR_OOM)
		return refuse_other_protocol(p);
	return fault_set(&p->fault, FAULT_SYSTEM, 0, "out of memory for the server's answer");
}

const struct fault *
resp_fault(const struct resp_parser *p)
{
	return &p->fault;
}

void
resp_free_reply(struct reply *reply)
{
	if (reply != NULL)
		freeReplyObject(reply);
}

bool
resp_is_message(const struct reply *reply, const char **text, size_t *len)
{
	if (reply_count(reply) != 3)
		return false;

	*text = reply_text(reply_at(reply, 2), len);
	return *text != NULL && reply_is_text(reply_at(reply, 0), "message");
}

const char *
reply_error(const struct reply *reply)
{
	const redisReply *r = as_redis_reply(reply);

	return r != NULL && r->type == REDIS_REPLY_ERROR ? r->str : NULL;
}

bool
reply_is_array(const struct reply *reply)
{
	return reply != NULL && as_redis_reply(reply)->type == REDIS_REPLY_ARRAY;
}

size_t
reply_count(const struct reply *reply)
{
	return reply_is_array(reply) ? as_redis_reply(reply)->elements : 0;
}

const struct reply *
reply_at(const struct reply *reply, size_t i)
{
	if (i >= reply_count(reply))
		return NULL;
	return (const struct reply *)(const void *)as_redis_reply(reply)->element[i];
}

const char *
reply_text(const struct reply *reply, size_t *len)
{
	const redisReply *r = as_redis_reply(reply);

	*len = 0;
	if (r == NULL || (r->type != REDIS_REPLY_STRING && r->type != REDIS_REPLY_STATUS))
		return NULL;
	*len = (size_t)r->len;
	return r->str;
}

bool
reply_is_text(const struct reply *reply, const char *text)
{
	size_t len;
	const char *found = reply_text(reply, &len);

	return found != NULL && len == strlen(text) && memcmp(found, text, len) == 0;
}

void
reply_copy_text(const struct reply *reply, char *out, size_t cap)
{
	size_t len;
	const char *text = reply_text(reply, &len);

	snprintf(out, cap, "%.*s", (int)MIN(len, cap), text == NULL ? "" : text);
}

const struct reply *
reply_value_by_name(const struct reply *pairs, const char *name)
{
	for (size_t i = 0; i + 1 < reply_count(pairs); i += 2)
		if (reply_is_text(reply_at(pairs, i), name))
			return reply_at(pairs, i + 1);
	return NULL;
}

int64_t
reply_int(const struct reply *reply, int64_t fallback)
{
	const redisReply *r = as_redis_reply(reply);

	if (r != NULL && r->type == REDIS_REPLY_INTEGER)
		return r->integer;
	if (r == NULL || r->type != REDIS_REPLY_STRING)
		return fallback;

	bool minus = r->str[0] == '-';
	int64_t value = parse_digits(r->str + minus, strlen(r->str + minus), 0, INT64_MAX);
	if (value == -1)
		return fallback;
	return minus ? -value : value;
}

void
resp_put_library_version(struct buf *out)
{
	buf_printf(out, "hiredis: %d.%d.%d\n", HIREDIS_MAJOR, HIREDIS_MINOR, HIREDIS_PATCH);
}
