/* SPDX-License-Identifier: MIT */
#include "doctor/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "protocol/keys.h"

/* How many lock names choose_key tries.  This is enough to find one even for a primary that has
 * only one hash slot. */
#define NAMES_MAX (16 * KEYS_CLUSTER_SLOTS)

/* --- finding the primaries ------------------------------------------------- */

static int
ask_server(struct cluster *c, const struct trial *t, const struct endpoint *server)
{
	[[gnu::cleanup(query_close)]] struct query q;

	primaries_destroy(&c->all);
	if (query_open(&q, t->cfg, server, t->outcome) == -1)
		return -1;
	return primaries_find(&c->all, &q);
}

/* A request to a cluster:// URL goes to the primary of some key, which may be the one that is
 * unreachable.  So ask the servers of the URL themselves. */
static int
ask_servers_of_url(struct cluster *c, const struct trial *t)
{
	struct endpoint server = *t->server;

	if (server.kind != ENDPOINT_CLUSTER)
		return ask_server(c, t, &server);

	server.kind = ENDPOINT_TCP;
	for (int i = 0; i < server.host_count && t->outcome->signal == 0; i++) {
		server.host = server.hosts[i].host;
		server.port = server.hosts[i].port;
		if (ask_server(c, t, &server) == 0)
			return 0;
	}
	return -1;
}

/* Appends numbers to t->key until primary i would store the lock.  Returns 1 and the lock's name in
 * p->key, 0 if there is no such name, or -1 if there is no memory. */
static int
choose_key(struct cluster_primary *p, const struct primaries *all, int i, const struct trial *t)
{
	const char *prefix = t->cfg->prefix;
	int tries = keys_has_hash_tag(prefix) ? 1 : NAMES_MAX;
	size_t cap = strlen(prefix) + sizeof(p->key);
	char *key = malloc(cap);
	bool found = false;

	if (key == NULL)
		return -1;

	for (int n = 0; n < tries && !found; n++) {
		snprintf(p->key, sizeof(p->key), "%s:%d", t->key, n);
		snprintf(key, cap, "%s%s", prefix, p->key);
		found = primaries_index_of_key(all, key) == i;
	}

	free(key);
	return found;
}

static void
prepare_trial(struct cluster_primary *p, const struct primaries *all, int i, const struct trial *t)
{
	const struct primaries_address *address = &all->at[i];

	if (strchr(address->host, ':') != NULL)
		snprintf(p->name, sizeof(p->name), "[%s]:%d", address->host, address->port);
	else
		snprintf(p->name, sizeof(p->name), "%s:%d", address->host, address->port);

	p->server = primaries_endpoint(all, i, t->server);
	p->server.display_name = p->name;

	p->trial = *t;
	p->trial.key = p->key;
	p->trial.server = &p->server;
	p->trial.out = &p->findings;
}

int
cluster_find(struct cluster *c, const struct trial *t)
{
	struct fault *fault = &t->outcome->fault;

	*c = (struct cluster) { .at = NULL };
	if (ask_servers_of_url(c, t) == -1)
		return -1;

	c->at = calloc((size_t)c->all.count, sizeof(*c->at));
	if (c->at == NULL)
		return fault_set_no_memory(fault);

	for (int i = 0; i < c->all.count; i++) {
		int found = choose_key(&c->at[c->count], &c->all, i, t);
		if (found == -1)
			return fault_set_no_memory(fault);
		if (found == 1)
			prepare_trial(&c->at[c->count++], &c->all, i, t);
	}

	if (c->count == 0)
		return fault_set(fault, FAULT_UNFIT, 0,
		    "no primary serves the hash slot of --prefix");
	return 0;
}

void
cluster_destroy(struct cluster *c)
{
	for (int i = 0; i < c->count; i++) {
		facts_destroy(&c->at[i].facts);
		findings_free(&c->at[i].findings);
	}
	free(c->at);
	primaries_destroy(&c->all);
}

/* --- merging their findings ------------------------------------------------ */

void
cluster_add_finding(const struct cluster_primary *p, enum finding_level level, const char *check,
    const char *text, struct findings *out)
{
	/* The text of a connection error already begins with the primary's name. */
	if (strncmp(text, p->name, strlen(p->name)) == 0)
		findings_add(out, level, check, "%s", text);
	else
		findings_add(out, level, check, "%s: %s", p->name, text);
}

static bool
is_shared_by_all(const struct cluster *c, const struct finding *one)
{
	for (int i = 0; i < c->count; i++)
		if (c->at[i].reached && !findings_has(&c->at[i].findings, one))
			return false;
	return true;
}

static bool
passes_everywhere(const struct cluster *c, const char *check)
{
	for (int i = 0; i < c->count; i++)
		if (!findings_passes(&c->at[i].findings, check))
			return false;
	return true;
}

static void
merge_finding(const struct cluster *c, const struct cluster_primary *p, const struct finding *one,
    struct findings *out)
{
	if (findings_has(out, one))
		return;

	if (is_shared_by_all(c, one))
		findings_add(out, one->level, one->check, "%s", one->text);
	else if (one->level >= FINDING_WARN || passes_everywhere(c, one->check))
		cluster_add_finding(p, one->level, one->check, one->text, out);
}

/* All primaries have gone through the checks in the same order.  Taking one finding from each in
 * turn roughly keeps that order. */
void
cluster_merge_findings(const struct cluster *c, struct findings *out)
{
	size_t most = 0;

	for (const struct cluster_primary *p = c->at; p < c->at + c->count; p++) {
		most = MAX(most, p->findings.count);
		if (p->findings.error == -1)
			out->error = -1;
	}

	for (size_t n = 0; n < most; n++)
		for (const struct cluster_primary *p = c->at; p < c->at + c->count; p++)
			if (n < p->findings.count)
				merge_finding(c, p, &p->findings.list[n], out);
}
