/* SPDX-License-Identifier: MIT */
#include "output/hosts_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/text.h"

/* Each host of a job has a "line": the checksums of its command and its schedule.  --status shows
 * at most this many current hosts with the most common line, and as many with other lines.  The
 * JSON has all hosts. */
constexpr int SHOWN_MAX = 10;

const char *
hosts_text_count(const struct job *job, char out[HOSTS_TEXT_MAX])
{
	snprintf(out, HOSTS_TEXT_MAX, "%" PRId64 "%s", job->current_hosts,
	    job->hosts_differ ? ", differ" : "");
	return out;
}

static size_t
count_line(const struct lock_status *s, const char *line)
{
	size_t count = 0;

	for (size_t i = 0; i < s->host_count; i++)
		count += s->hosts[i].is_current && strcmp(s->hosts[i].line, line) == 0;
	return count;
}

/* Returns the newest current host with the most common line (command and schedule), or NULL.  Hosts
 * whose line is `except` do not count. */
static const struct job_host *
find_usual_host(const struct lock_status *s, const char *except)
{
	const struct job_host *usual = NULL;
	size_t most = 0;

	for (size_t i = 0; i + most < s->host_count; i++) {
		const struct job_host *host = &s->hosts[i];
		size_t count = host->is_current && !text_is_same(host->line, except) ?
		    count_line(s, host->line) :
		    0;

		if (count > most) {
			most = count;
			usual = host;
		}
	}
	return usual;
}

static void
put_host(struct buf *out, const struct job_host *host, const struct job_host *usual)
{
	char name[TOKEN_FIELD_MAX];
	bool has_same_command = strncmp(host->line, usual->line, strcspn(usual->line, ":")) == 0;

	buf_printf(out, "  %-8s %s  %s", "", TEXT_LOCAL_TIME(host->started_ms),
	    token_decode_host(host->name, false, name));

	if (!host->is_current)
		buf_puts(out, ", and not since");
	else if (strcmp(host->line, usual->line) != 0)
		buf_printf(out, ", not the same %s as %s", has_same_command ? "schedule" : "line",
		    token_decode_host(usual->name, false, name));
	buf_puts(out, "\n");
}

static void
put_hosts(struct buf *out, const struct lock_status *s)
{
	const struct job_host *usual = find_usual_host(s, NULL);

	if (usual == NULL)
		return;

	/* Most hosts may still have an outdated command or schedule, so the text only says that a
	 * host differs, and not that it is wrong.  If two variants are equally common, the hosts of
	 * both get that remark. */
	const struct job_host *second = find_usual_host(s, usual->line);
	bool is_tie = second != NULL && count_line(s, second->line) == count_line(s, usual->line);
	int usual_count = 0, other_count = 0, hidden = 0;
	char count[HOSTS_TEXT_MAX];

	buf_printf(out, "  %-8s %s\n", "hosts", hosts_text_count(&s->job, count));
	for (const struct job_host *host = s->hosts; host < s->hosts + s->host_count; host++) {
		bool is_usual = strcmp(host->line, usual->line) == 0;
		int *shown = is_usual ? &usual_count : &other_count;

		if (!host->is_current || ++*shown <= SHOWN_MAX)
			put_host(out, host, is_usual && is_tie ? second : usual);
		else
			hidden++;
	}

	if (hidden > 0)
		buf_printf(out, "  %-8s and %d more (see --json)\n", "", hidden);
}

void
hosts_text_put(struct buf *out, const struct lock_status *s)
{
	const struct job *job = &s->job;
	bool has_returned = job->current_hosts > 0 || job->succeeded || job->failure.at_ms > 0;

	if (job->forgotten_ms > 0)
		buf_printf(out, "  %-8s %s%s\n", "forgot", TEXT_LOCAL_TIME(job->forgotten_ms),
		    has_returned ? ", but started again since" : "");
	put_hosts(out, s);
}
