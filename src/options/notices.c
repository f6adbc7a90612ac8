/* SPDX-License-Identifier: MIT */
#include "options/notices.h"

#include <string.h>
#include <unistd.h>

#include "util/text.h"
#include "options/environment.h"

void
notices_print(const struct config *cfg)
{
	const struct buf *w = &cfg->warnings;
	const char *insecure_source = "--tls-insecure";

	if (cfg->verb >= VERB_UNLOCK)
		return;

	for (size_t at = 0; at < w->len && !w->failed; at += strlen(w->data + at) + 1)
		log_say(&cfg->log, LOG_LEVEL_NORMAL, "%s", w->data + at);

	log_say(&cfg->log, LOG_LEVEL_VERBOSE, "using %s (%s%s)", cfg->display_name,
	    cfg->endpoint.is_default ? "" : "from ", cfg->url_source);
	if (cfg->other_servers_file != NULL && cfg->endpoint.kind != ENDPOINT_LOCAL)
		log_say(&cfg->log, LOG_LEVEL_VERBOSE,
		    "the password and TLS settings of %s are not used, since they belong to another URL",
		    cfg->other_servers_file);

	/* Only a hint: the URL is valid, and other runs may use the same directory. */
	if (strcmp(cfg->display_name, "local://") == 0 && config_wants_hints(cfg))
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "'local://' means the directory /, so it does not share its locks with 'local:'");

	/* Warn only on a terminal or with -v.  A service with a self-signed certificate may need
	 * this setting, and cron would mail the warning at each run. */
	if (cfg->endpoint.url_tls.verify == VERIFY_NO)
		insecure_source = "a parameter of the URL, such as ssl_cert_reqs=none";
	if (cfg->tls.insecure && config_uses_tls(cfg) && config_wants_hints(cfg))
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "%s: the certificate is not checked, so anybody could impersonate the server (%s)",
		    cfg->display_name, insecure_source);

	/* --doctor reports this among its findings. */
	if (cfg->server_count == 2 && cfg->verb != VERB_DOCTOR)
		log_say(&cfg->log, LOG_LEVEL_NORMAL,
		    "two servers are no safer than one, because both are needed (use three)");
}

static bool
prints_data(const struct config *cfg)
{
	return cfg->verb == VERB_ACQUIRE || text_is_same(cfg->report, "-") ||
	    text_is_same(cfg->metrics, "-");
}

/* On a developer's machine, a server for tests can answer at the default URL, and it has none of the
 * other hosts' locks.  Some CI systems give a job a terminal, but compare or parse its output. */
void
notices_note_answer(const struct config *cfg)
{
	const struct endpoint *server = &cfg->endpoint;

	if (!server->is_default || server->shared->has_hinted)
		return;
	if (!isatty(STDERR_FILENO) || cfg->json || cfg->log.json || environment_is_ci())
		return;

	/* Under ssh -t or docker exec -t, a program would read the notice as part of the data. */
	if (prints_data(cfg) && isatty(STDOUT_FILENO))
		return;

	server->shared->has_hinted = true;
	log_say(&cfg->log, LOG_LEVEL_NORMAL,
	    "no URL is set, so rlock uses this host's own server (name your server in /etc/rlock.conf or RLOCK_URL)");
}
