/* SPDX-License-Identifier: MIT */
/*
 * cmd_doctor: --doctor checks one server after the other, and prints the result of each check,
 * called a finding.  With several URLs, it also checks that no two name the same server.  A finding
 * may quote a server, so control characters are escaped before it is printed.
 */
#include "doctor/cmd_doctor.h"

#include <stdlib.h>
#include <string.h>

#include "util/file.h"
#include "util/json.h"
#include "util/log.h"
#include "util/text.h"
#include "redis/majority.h"
#include "doctor/permissions.h"
#include "doctor/probe.h"
#include "output/exit_status.h"

/* The exit status if a check has failed and at least one server was reached. */
#define CHECK_FAILED 1

#define TEXT_COLUMN 19 /* where the text of a finding begins */
#define WIDTH 79       /* longer lines are wrapped */

struct doctor {
	const struct config *cfg;
	struct outcome outcome;
	struct buf out;
	char run_ids[CONFIG_SERVERS_MAX][PROBE_RUN_ID_MAX];
	size_t failed;	 /* how many findings are failures */
	int unreachable; /* how many servers could not be reached */
	int signal;	 /* the signal that interrupted the checks, or 0 */
};

/* --- for people ----------------------------------------------------------- */

/* Appends text to a line that already has `at` characters.  Long text is broken at blanks, and the
 * following lines are indented by `at`. */
static int
put_wrapped_text(struct buf *out, const char *text, size_t at)
{
	size_t len, column = at;

	for (; *text != '\0'; text += len) {
		text += strspn(text, " ");
		len = strcspn(text, " ");
		if (column > at && column + 1 + len > WIDTH) {
			if (buf_printf(out, "\n%*s", (int)at, "") == -1)
				return -1;
			column = at;
		} else if (column > at) {
			if (buf_puts(out, " ") == -1)
				return -1;
			column++;
		}
		if (buf_put(out, text, len) == -1)
			return -1;
		column += len;
	}
	return buf_puts(out, "\n");
}

static int
put_findings(struct buf *out, const struct findings *f)
{
	char shown[4 * sizeof(f->list->text)];
	const struct finding *one;

	for (one = f->list; one < f->list + f->count; one++) {
		text_escape(shown, sizeof(shown), one->text, strlen(one->text));
		if (buf_printf(out, "%-4s  %-12s ",
			finding_level_name(one->level), one->check) == -1 ||
		    put_wrapped_text(out, shown, TEXT_COLUMN) == -1)
			return -1;
	}
	return f->error;
}

static int
put_acl_setuser_hint(struct buf *out, const char *prefix)
{
	if (buf_puts(out,
		"\nRun this to create a user with the permissions that rlock needs, except some\n"
		"that only --doctor uses.  Give it a password, too:\n\n    redis-cli ACL SETUSER ") ==
		-1 ||
	    permissions_put_acl_setuser_args(out, prefix) == -1)
		return -1;
	return buf_puts(out, "\n");
}

/* --- for programs --------------------------------------------------------- */

static int
put_findings_json(struct buf *out, const struct findings *f)
{
	const struct finding *one;

	if (json_open_list(out, "findings") == -1)
		return -1;
	for (one = f->list; one < f->list + f->count; one++)
		if (json_open_object(out, NULL) == -1 ||
		    json_put_text_or_null(out, "level",
			finding_level_name(one->level)) == -1 ||
		    json_put_text_or_null(out, "check", one->check) == -1 ||
		    json_put_text_or_null(out, "text", one->text) == -1 ||
		    json_close_object(out) == -1)
			return -1;
	return json_close_list(out) == -1 ? -1 : f->error;
}

static int
put_acl_json(struct buf *out, const char *prefix)
{
	struct buf line = { 0 };
	int status = permissions_put_acl_setuser_args(&line, prefix) == -1 ||
		buf_put(&line, "", 1) == -1 ||
		json_put_text_or_null(out, "acl", line.data) == -1 ?
	    -1 :
	    0;

	buf_free(&line);
	return status;
}

/* --- servers -------------------------------------------------------------- */

static int
put_server_findings(struct doctor *d, int i, const struct findings *f)
{
	const char *url = config_get_server(d->cfg, i)->display_name;

	if (d->cfg->json)
		return json_open_object(&d->out, NULL) == -1 ||
			json_put_text_or_null(&d->out, "url", url) == -1 ||
			put_findings_json(&d->out, f) == -1 ?
		    -1 :
		    json_close_object(&d->out);
	if (d->cfg->server_count > 1 &&
	    buf_printf(&d->out, "%s%s\n", i == 0 ? "" : "\n", url) == -1)
		return -1;
	return put_findings(&d->out, f);
}

/* Checks server i, and appends the findings to the output. */
static int
check_one_server(struct doctor *d, int i)
{
	struct findings findings = { .list = NULL };
	struct config one = *d->cfg;
	int status;

	one.endpoint = *config_get_server(d->cfg, i);
	one.server_count = 1;
	if (probe_server(&one, d->cfg->server_count > 1, &findings,
		d->run_ids[i], &d->signal, &d->outcome.fault) == -1 &&
	    d->outcome.fault.code == FAULT_UNAVAILABLE)
		d->unreachable++;
	status = d->signal != 0 ? -1 : put_server_findings(d, i, &findings);
	d->failed += findings.failed;
	findings_free(&findings);
	return status;
}

/* Returns the index of an earlier URL that leads to the same server as URL i, or -1.  A server is
 * recognized by its run ID, a random text that it reports in INFO. */
static int
find_same_server(const struct doctor *d, int i)
{
	int k;

	for (k = 0; k < i; k++)
		if (d->run_ids[i][0] != '\0' &&
		    strcmp(d->run_ids[i], d->run_ids[k]) == 0)
			return k;
	return -1;
}

/* With several servers, checks that none is given twice, that their number is odd, and that a
 * majority is reachable.  Appends the findings to the output. */
static int
check_quorum(struct doctor *d)
{
	struct findings f = { .list = NULL };
	int i, twin, known = 0, count = d->cfg->server_count, status;

	for (i = 0; i < count; i++) {
		known += d->run_ids[i][0] != '\0';
		if ((twin = find_same_server(d, i)) != -1)
			findings_add(&f, FINDING_FAIL, "quorum",
			    "%s is the same server as %s, so it has only one vote",
			    config_get_server(d->cfg, i)->display_name,
			    config_get_server(d->cfg, twin)->display_name);
	}
	if (count % 2 == 0)
		findings_add(&f, FINDING_WARN, "quorum",
		    "%d servers are no safer than %d (use an odd number)",
		    count, count - 1);
	if (d->unreachable > count - majority_size(count))
		findings_add(&f, FINDING_FAIL, "quorum",
		    "can't reach %d of %d servers, so no lock can be taken",
		    d->unreachable, count);
	else if (known < count - d->unreachable)
		findings_add(&f, FINDING_WARN, "quorum",
		    "can't tell whether the servers are independent: not all of them answered INFO");
	else
		findings_add(&f, FINDING_OK, "quorum",
		    "%d of %d servers must grant a lock", majority_size(count),
		    count);
	if (d->cfg->json)
		status = json_open_object(&d->out, "quorum") == -1 ||
			put_findings_json(&d->out, &f) == -1 ?
		    -1 :
		    json_close_object(&d->out);
	else
		status = buf_puts(&d->out, "\nthe quorum\n") == -1 ?
		    -1 :
		    put_findings(&d->out, &f);
	d->failed += f.failed;
	findings_free(&f);
	return status;
}

/* Writes what follows the findings: how to create a user with the permissions that rlock
 * needs, and for JSON also the number of failures. */
static int
put_report_footer(struct doctor *d)
{
	if (!d->cfg->json)
		return put_acl_setuser_hint(&d->out, d->cfg->prefix);
	if (put_acl_json(&d->out, d->cfg->prefix) == -1 ||
	    json_put_number_or_null(&d->out, "failed", (int64_t)d->failed) ==
		-1 ||
	    json_close_object(&d->out) == -1)
		return -1;
	return buf_puts(&d->out, "\n");
}

static int
run_checks_and_make_report(struct doctor *d)
{
	bool json = d->cfg->json != 0;
	int i;

	if (json &&
	    (json_open_object(&d->out, NULL) == -1 ||
		json_open_list(&d->out, "servers") == -1))
		return -1;
	for (i = 0; i < d->cfg->server_count; i++)
		if (check_one_server(d, i) == -1)
			return -1;
	if (json && json_close_list(&d->out) == -1)
		return -1;
	if (d->cfg->server_count > 1 && check_quorum(d) == -1)
		return -1;
	return put_report_footer(d);
}

struct ending
cmd_doctor(const struct config *cfg)
{
	struct doctor state = { .cfg = cfg }, *d = &state;
	struct ending ending = { .status = 0 };
	struct outcome *o = &d->outcome;

	exit_status_init_outcome(o);
	if (run_checks_and_make_report(d) == -1) {
		if (d->signal == 0)
			fault_set(&o->fault, FAULT_SYSTEM, 0, "out of memory");
	} else if (file_write_stdout(&d->out, &o->fault) == 0)
		o->kind = OUTCOME_RAN;
	if (d->signal != 0) {
		o->kind = OUTCOME_INTERRUPTED;
		o->signal = ending.signal = d->signal;
	}
	/* If no server could be reached, set the exit status for that.  No message is needed, since
	 * the findings already contain the errors. */
	if (o->kind == OUTCOME_RAN && d->unreachable == cfg->server_count)
		o->kind = OUTCOME_UNAVAILABLE;
	else if (o->kind == OUTCOME_RAN && d->failed > 0)
		o->status = CHECK_FAILED;
	ending.status = exit_status_of_outcome(o, cfg);
	if (o->kind == OUTCOME_ERROR)
		log_say(LOG_LEVEL_NORMAL, "%s", o->fault.text);
	buf_free(&d->out);
	return ending;
}
