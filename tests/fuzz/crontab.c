/* SPDX-License-Identifier: MIT */
/*
 * crontab: any text as the file of --crontab.  A file that converts keeps its number of lines, its
 * comments and its settings, and is refused the second time.
 */
#include "fuzz.h"
#include "crontab/cron_file.h"
#include "crontab/cron_line.h"

static const struct log quiet = { .level = LOG_LEVEL_QUIET };

static void
check_line(char *source, const char *converted)
{
	char *copy = strdup(source);
	struct cron_line line;
	struct fault fault;

	MUST(copy != NULL && converted != NULL);
	MUST(cron_line_split(source, &line, &fault) == 0);
	if (line.kind == CRON_COMMENT || line.kind == CRON_SETTING)
		MUST(strcmp(converted, copy) == 0);
	else
		MUST(strncmp(converted, line.times, strlen(line.times)) == 0);

	if (line.kind == CRON_EVERY_HOST)
		MUST(strcmp(strchr(converted, '\0') - strlen(line.command), line.command) == 0);
	if (line.kind == CRON_ONE_HOST)
		MUST(strstr(converted, " --every '") != NULL &&
		    strchr(converted, '\0')[-1] == '\'');
	free(copy);
}

static void
check_result(char *source, char *converted)
{
	char *again = strdup(converted);
	struct buf out = { 0 };

	MUST(again != NULL && !cron_file_convert(again, "f", &quiet, &out));
	buf_free(&out);
	free(again);

	MUST(strsep(&converted, "\n")[0] == '#');
	while (source != NULL && *source != '\0')
		check_line(strsep(&source, "\n"), strsep(&converted, "\n"));
	MUST(text_is_same(converted, ""));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	char *text = fuzz_text(data, len), *source = fuzz_text(data, len);
	struct buf out = { 0 };

	if (cron_file_convert(text, "f", &quiet, &out)) {
		MUST(buf_to_string(&out) != NULL);
		check_result(source, out.data);
	}
	buf_free(&out);
	free(source);
	free(text);
	return 0;
}
