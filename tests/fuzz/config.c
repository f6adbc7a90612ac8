/* SPDX-License-Identifier: MIT */
/*
 * config: a file of any bytes, read as the configuration file and as a
 * password file.  With a URL from elsewhere, none of its secrets may be used.
 */
#include <sys/mman.h>
#include <unistd.h>

#include "fuzz.h"
#include "util/text_file.h"
#include "options/config_file.h"
#include "options/option_table.h"
#include "options/option_value.h"

#define OTHER_URL "rediss://nobody@other.invalid:7/9"

static void
apply(const char *text, bool with_other_url)
{
	const struct option_def *url = option_find_short('u');
	struct config cfg;
	struct fault fault;
	bool *given = calloc((size_t)option_rows, sizeof(*given));

	MUST(given != NULL);
	config_init(&cfg);
	cfg.command_timeout_ms = CONFIG_COMMAND_MS; /* no file may reset it to 0 */
	if (with_other_url) {
		MUST(option_value_set(&cfg, url, "-u", OTHER_URL, &fault) == 0);
		given[url - option_table] = true;
	}
	if (config_file_apply(&cfg, given, "/none/f", text, &fault) == -1) {
		MUST(strncmp(FAULT_TEXT(&fault), "/none/f:", 8) == 0);
		fuzz_show(FAULT_TEXT(&fault));
	} else if (with_other_url && strstr(text, "invalid") == NULL) {
		MUST(cfg.server_count == 1 && cfg.password_file == NULL);
		MUST(cfg.tls.cacert == NULL && cfg.tls.cert == NULL && cfg.tls.key == NULL &&
		    !cfg.tls.insecure);
	}
	MUST(cfg.command_timeout_ms > 0 && cfg.url_source != NULL);
	config_free(&cfg);
	free(given);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	int fd = memfd_create("config", 0);
	char path[40], *text, *line;
	struct fault fault;

	MUST(fd != -1 && write(fd, data, len) == (ssize_t)len);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	text = text_file_read(path, TEXT_FILE_WHOLE, NULL, &fault);
	line = text_file_read(path, TEXT_FILE_FIRST_LINE, NULL, &fault);
	close(fd);
	if (text != NULL) {
		MUST(strchr(text, '\r') == NULL);
		MUST(line != NULL && strlen(line) == strcspn(text, "\n") &&
		    strncmp(line, text, strlen(line)) == 0);
		apply(text, false);
		apply(text, true);
	}
	free(text);
	free(line);
	return 0;
}
