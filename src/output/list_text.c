/* SPDX-License-Identifier: MIT */
#include "output/list_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util/text.h"
#include "output/holder_text.h"
#include "output/job_text.h"
#include "output/status_parts.h"

#define KEY_SHOWN_MAX 30

/* Describes the first holder.  If that is an rlock, writes "USER@HOST:PID", and how many others
 * there are.  Without a holder, writes how the last run ended, the type of a key that is not a
 * lock, or "-". */
static void
write_holder_column(const struct lock_status *s, char *out, size_t cap)
{
	struct lock_status_holder h;
	struct token_fields f;
	char more[32] = "";

	if (s->mode == LOCK_STATUS_FREE && s->run_count > 0) {
		job_text_summarize_run(&s->runs[0], out, cap);
		return;
	}
	if (s->holder_count == 0) {
		snprintf(out, cap, "%s",
		    s->mode == LOCK_STATUS_FOREIGN ? s->type : "-");
		return;
	}
	h = s->holders[0];
	token_parse(h.token, strlen(h.token), false, &f);
	if (s->holder_count > 1)
		snprintf(more, sizeof(more), " and %zu more",
		    s->holder_count - 1);
	if (!f.valid)
		holder_text_describe_with_time(h.token, strlen(h.token), out,
		    cap);
	else
		snprintf(out, cap, "%s%s@%s:%" PRId64 "%s",
		    f.min_hold ? "--min-hold, " : "", f.user, f.host, f.pid,
		    more);
}

/* Returns the width to pass to "%-*s" so that the key fills the KEY column.  That column is as wide
 * as the longest key, but at least 3 and at most KEY_SHOWN_MAX.  printf counts bytes, so the result
 * is larger for a key with multibyte characters. */
int
list_text_key_field_width(const char *key, size_t longest)
{
	size_t len = strlen(key);
	size_t width = longest < 3  ? 3 :
	    longest < KEY_SHOWN_MAX ? longest :
				      KEY_SHOWN_MAX;

	return (int)(width + len - text_count_columns(key, len));
}

/* Appends the line and a newline.  Cuts the line to `columns` screen columns, unless that is 0. */
void
list_text_put_line(struct buf *out, const char *line, size_t columns)
{
	size_t len = strlen(line);

	if (columns > 0)
		len = text_len_fitting_columns(line, len, columns);
	buf_put(out, line, len);
	buf_puts(out, "\n");
}

/* Appends the column headings of --list.  `width` is the width of the longest key. */
void
list_text_put_header(struct buf *out, size_t width, bool shows_last_runs)
{
	buf_printf(out, "%-*s  %-10s  %9s  %4s  %s\n",
	    list_text_key_field_width("KEY", width), "KEY", "MODE", "LEFT",
	    "WAIT", shows_last_runs ? "HOLDER OR LAST RUN" : "HOLDER");
}

/* Appends the line of --list for one lock.  `width` is the width of the longest key.  The line is
 * cut to `columns` screen columns, unless that is 0. */
void
list_text_put_lock(struct buf *out, const char *key, size_t width,
    size_t columns, const struct lock_status *s)
{
	char shown[4 * 1024 + 1], mode[32], left[32], who[DESCRIPTION_MAX];
	char line[8 * 1024];

	text_escape(shown, sizeof(shown), key, strlen(key));
	write_holder_column(s, who, sizeof(who));
	snprintf(line, sizeof(line), "%-*s  %-10s  %9s  %4" PRId64 "  %s",
	    list_text_key_field_width(shown, width), shown,
	    status_describe_mode(s, mode, sizeof(mode)),
	    s->mode == LOCK_STATUS_FREE ?
		"-" :
		status_format_duration(s->left_ms, left),
	    s->waiting, who);
	list_text_put_line(out, line, columns);
}
