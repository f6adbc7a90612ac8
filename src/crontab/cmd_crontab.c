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
	struct buf line = { 0 };

	buf_puts(&line, "error: rlock --crontab has failed\n");
	(void)file_write_stdout(&line, NULL);
	buf_free(&line);
}

static int
convert_and_print(const struct config *cfg, const char *name, char *text, struct outcome *o)
{
	struct buf crontab = { 0 };
	int status = 0;

	if (!cron_file_convert(text, name, &cfg->log, &crontab))
		o->status = REFUSED;
	else if (crontab.failed)
		status = fault_set_no_memory(&o->fault);

	if (status == -1 || o->status == REFUSED)
		cmd_crontab_print_failure();
	else
		status = file_write_stdout(&crontab, &o->fault);
	buf_free(&crontab);
	return status;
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
