/* SPDX-License-Identifier: MIT */
/*
 * options: a command line, its words ended by NULs.  Words that would make
 * rlock read a password file are left out.
 */
#include "fuzz.h"
#include "options/config.h"
#include "options/options.h"

#define WORDS_MAX 40

static void
check(const struct config *cfg)
{
	MUST(cfg->verb != VERB_RUN || cfg->command != NULL);
	MUST(cfg->ttl_ms >= CONFIG_TTL_MIN_MS && cfg->ttl_ms <= CONFIG_TTL_MAX_MS);
	MUST(cfg->wait_ms >= CONFIG_FOREVER && cfg->retries >= CONFIG_FOREVER);
	MUST(cfg->kind.slots >= 0 && cfg->kind.slots <= 4096);
	MUST((cfg->kind.slots > 0) == (cfg->kind.mode == MODE_SLOTS));
	MUST(cfg->conflict_status >= 0 && cfg->conflict_status <= 255);
	MUST(cfg->once_status >= 0 && cfg->once_status <= 255);
	MUST(cfg->kill_after_ms >= 0 && cfg->max_run_ms >= 0 && cfg->min_hold_ms >= 0 &&
	    cfg->once_ms >= 0);
	MUST(cfg->connect_timeout_ms > 0 && cfg->command_timeout_ms > 0);
	MUST(cfg->pause_ms >= 0 && cfg->pause_ms <= CONFIG_TTL_MAX_MS);
	MUST((cfg->verb != VERB_PAUSE && cfg->verb != VERB_RESUME) || cfg->pattern_count > 0);
	MUST(cfg->signal >= 1 && cfg->signal <= 64);
	MUST(cfg->server_count >= 1 && cfg->server_count <= CONFIG_SERVERS_MAX);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	char *text = fuzz_text(data, len), *at = text, *argv[WORDS_MAX + 2];
	static char name[] = "rlock";
	struct fault fault;
	struct config cfg;
	int argc = 1;

	setenv("RLOCK_CONFIG", "/dev/null", 1);
	argv[0] = name;
	for (; at < text + len && argc <= WORDS_MAX; at += strlen(at) + 1) {
		/* Also as --pass, a short form of it. */
		if (strncmp(at, "--pas", 5) == 0)
			continue;
		if (strcasestr(at, "file=") != NULL)
			continue;
		argv[argc++] = at;
	}
	argv[argc] = NULL;
	config_init(&cfg);
	if (options_read(&cfg, argc, argv, &fault) == -1)
		fuzz_show(FAULT_TEXT(&fault));
	else if (cfg.verb < VERB_CRONTAB)
		check(&cfg);
	else if (cfg.verb == VERB_RUN_NOW)
		MUST(cfg.key != NULL && cfg.key_count == 1);
	else if (cfg.verb == VERB_REGISTER)
		MUST(cfg.crontab != NULL);
	config_free(&cfg);
	free(text);
	return 0;
}
