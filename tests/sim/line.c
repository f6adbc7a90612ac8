/* SPDX-License-Identifier: MIT */
#include "line.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "network.h"
#include "options/options.h"
#include "process.h"
#include "util/buf.h"
#include "world.h"

void
line_begin(struct line *l)
{
	l->argc = 0;
	line_add(l, "rlock");
}

void
line_add(struct line *l, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(l->words[l->argc], sizeof(l->words[0]), fmt, ap);
	va_end(ap);
	l->argv[l->argc] = l->words[l->argc];
	l->argv[++l->argc] = NULL;
}

void
line_add_servers(struct line *l)
{
	int i;

	for (i = 1; i <= server_count; i++)
		line_add(l, "-u%s://127.0.0.%d", servers_use_tls ? "rediss" : "redis", i);
}

void
line_read(struct line *l)
{
	static char variable[sizeof(current->outer_tokens) + 20]; /* setenv would keep each value */
	struct process *reader = current;
	struct fault fault;

	snprintf(variable, sizeof(variable), "RLOCK_TOKENS=%s",
	    l->outer_tokens != NULL ? l->outer_tokens : "");
	putenv(variable);

	current = NULL; /* the memory must outlive the process */
	config_free(&l->config);
	config_init(&l->config);
	if (options_read(&l->config, l->argc, l->argv, &fault) == -1) {
		fprintf(stderr, "sim: %s\n", FAULT_TEXT(&fault));
		exit(EXIT_FAILURE);
	}
	current = reader;
}

void
line_trace(const struct line *l, int process)
{
	struct buf text = { 0 };
	int i;

	if (trace_file == NULL)
		return;

	for (i = 1; i < l->argc; i++)
		buf_printf(&text, " %s", l->words[i]);
	trace(process, "starts with%s", buf_to_string(&text));
	buf_free(&text);
}
