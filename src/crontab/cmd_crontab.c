/* SPDX-License-Identifier: MIT */
#include "crontab/cmd_crontab.h"

#include "util/file.h"
#include "util/text.h"
#include "crontab/cron_file.h"

/* The exit status if a line is refused. */
#define REFUSED 1

void
cmd_crontab_print_failure(void)
{
	[[gnu::cleanup(buf_free)]] struct buf line = {};

	buf_puts(&line, "error: rlock --crontab has failed\n");
	(void)file_write_stdout(&line, NULL);
}

static int
convert_and_print(const struct config *cfg, const char *name, char *text, struct outcome *o)
{
	[[gnu::cleanup(buf_free)]] struct buf crontab = {};

	if (!cron_file_convert(text, name, &cfg->log, &crontab)) {
		o->status = REFUSED;
		cmd_crontab_print_failure();
		return 0;
	}
	if (crontab.failed) {
		cmd_crontab_print_failure();
		return fault_set_no_memory(&o->fault);
	}
	return file_write_stdout(&crontab, &o->fault);
}

int
cmd_crontab(const struct config *cfg, struct outcome *o)
{
	char name[PASSWORD_QUOTE_MAX];
	char *text = cron_file_read(cfg->crontab, TEXT_FILE_WHOLE, name, &o->fault);

	if (text == NULL) {
		cmd_crontab_print_failure();
		return -1;
	}

	int status = convert_and_print(cfg, name, text, o);
	if (status == 0)
		o->kind = OUTCOME_RAN;
	text_free_secret(text);
	return status;
}
