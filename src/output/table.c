/* SPDX-License-Identifier: MIT */
#include "output/table.h"

#include <string.h>
#include <sys/param.h>

#include "util/text.h"

#define GAP 2
#define ELLIPSIS "..."
#define ELLIPSIS_WIDTH (sizeof(ELLIPSIS) - 1)

/* On a narrow terminal, a column is dropped rather than cutting the texts to fewer than WIDE_ENOUGH
 * characters.  A column with drop_order 1 stays until they would have fewer than JUST_ENOUGH. */
#define WIDE_ENOUGH 40
#define JUST_ENOUGH 16

/* The widths chosen for the columns of a table.  A width of 0 leaves a column out. */
struct layout {
	size_t widths[TABLE_COLUMNS_MAX];
	bool says_nothing[TABLE_COLUMNS_MAX]; /* all cells of the column are "-" or "0" */
};

static size_t
width_of(const char *text)
{
	return text_count_columns(text, strlen(text));
}

/* --- writing a row -------------------------------------------------------- */

/* Returns the longest suffix that fits, and does not begin with a zero-width character. */
static const char *
find_end_that_fits(const char *text, size_t width)
{
	while (*text != '\0' &&
	    (width_of(text) > width || text_len_fitting_columns(text, strlen(text), 0) > 0))
		text += MAX(text_char_len(text, strlen(text)), 1);
	return text;
}

/* Appends a cell, cut to `width` if the output is a terminal.  Returns the width written. */
static size_t
put_cut(const struct table *t, struct buf *out, const struct table_column *c, const char *text,
    size_t width)
{
	size_t room = width > ELLIPSIS_WIDTH ? width - ELLIPSIS_WIDTH : 0;
	size_t len = strlen(text);
	const char *end = "", *dots = "";

	if (t->screen.columns > 0 && width_of(text) > width) {
		dots = ELLIPSIS;
		if (c->content == TABLE_NAME)
			end = find_end_that_fits(text, room / 2);
		len = text_len_fitting_columns(text, len, room - width_of(end));
	}

	screen_put_colored(out, c->is_colored ? t->screen : (struct screen) { 0 }, text, len);
	buf_printf(out, "%s%s", dots, end);
	return text_count_columns(text, len) + strlen(dots) + width_of(end);
}

static bool
is_right_aligned(const struct table_column *c)
{
	return c->content == TABLE_NUMBER || c->content == TABLE_EXTRA;
}

static void
put_row(const struct table *t, struct buf *out, const struct layout *l, const char *const *cells)
{
	size_t spaces = 0;

	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++) {
		if (l->widths[i] == 0)
			continue;

		const char *text = cells[i] != NULL ? cells[i] : "";
		size_t padding = l->widths[i] - MIN(width_of(text), l->widths[i]);
		size_t used = is_right_aligned(&t->columns[i]) ? padding : 0;

		/* Write the padding only before a text, so that no line has trailing spaces. */
		if (text[0] != '\0') {
			buf_printf(out, "%*s", (int)(spaces + used), "");
			used += put_cut(t, out, &t->columns[i], text, l->widths[i]);
			spaces = 0;
		} else
			used = 0;
		spaces += l->widths[i] - MIN(used, l->widths[i]) + GAP;
	}
	buf_puts(out, "\n");
}

static void
put_titles(const struct table *t, struct buf *out, const struct layout *l)
{
	const char *titles[TABLE_COLUMNS_MAX];
	struct table plain = *t;

	plain.screen.has_color = false;
	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++)
		titles[i] = t->columns[i].title;
	put_row(&plain, out, l, titles);
}

/* --- the widths for a terminal -------------------------------------------- */

/* Points `cells` at the cells of the row stored at `at`.  Returns the start of the next row. */
static const char *
read_row(const char *at, const char **cells)
{
	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++, at += strlen(at) + 1)
		cells[i] = at;
	return at;
}

static struct layout
measure(const struct table *t)
{
	const char *cells[TABLE_COLUMNS_MAX], *at = t->cells.data;
	struct layout l = { .widths = { 0 } };

	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++)
		l.says_nothing[i] = true;

	for (size_t row = 0; row < t->row_count; row++) {
		at = read_row(at, cells);
		for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++) {
			if (cells[i][0] == '\0' || t->columns[i].title == NULL)
				continue;
			l.widths[i] =
			    MAX(l.widths[i], MAX(width_of(cells[i]), strlen(t->columns[i].title)));
			l.says_nothing[i] &=
			    strcmp(cells[i], "-") == 0 || strcmp(cells[i], "0") == 0;
		}
	}
	return l;
}

static bool
can_be_cut(const struct table_column *c)
{
	return c->content == TABLE_TEXT || c->content == TABLE_NAME;
}

/* Does the table fit if its texts are cut to this width? */
static bool
fits(const struct table *t, const struct layout *l, size_t text_width)
{
	size_t total = 0;

	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++) {
		if (l->widths[i] == 0)
			continue;
		if (can_be_cut(&t->columns[i]))
			total += GAP + MIN(l->widths[i], text_width);
		else
			total += GAP + l->widths[i];
	}
	return total <= t->screen.columns + GAP;
}

static void
drop_columns(const struct table *t, struct layout *l)
{
	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++)
		if (t->columns[i].drop_order > 0 && l->says_nothing[i] && !fits(t, l, WIDE_ENOUGH))
			l->widths[i] = 0;

	for (int order = TABLE_COLUMNS_MAX; order > 0; order--) {
		size_t enough = order == 1 ? JUST_ENOUGH : WIDE_ENOUGH;
		for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++)
			if (t->columns[i].drop_order == order && !fits(t, l, enough))
				l->widths[i] = 0;
	}
}

/* Limits all text columns to the same width, so that the widest are cut first. */
static void
cut_columns(const struct table *t, struct layout *l)
{
	size_t most = t->screen.columns;

	while (most > ELLIPSIS_WIDTH + 1 && !fits(t, l, most))
		most--;

	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++)
		if (can_be_cut(&t->columns[i]))
			l->widths[i] = MIN(l->widths[i], most);
}

static struct layout
fit(const struct table *t, struct layout l)
{
	drop_columns(t, &l);
	cut_columns(t, &l);
	return l;
}

/* A name that is cut cannot be pasted into a command, so drop the TABLE_EXTRA columns before
 * cutting a name. */
static struct layout
choose_layout(const struct table *t)
{
	struct layout whole = measure(t), with_extras = fit(t, whole);
	bool cuts_name = false;

	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++) {
		if (t->columns[i].content == TABLE_NAME)
			cuts_name |= with_extras.widths[i] < whole.widths[i];
		if (t->columns[i].content == TABLE_EXTRA)
			whole.widths[i] = 0;
	}
	return cuts_name ? fit(t, whole) : with_extras;
}

/* --- the functions of table.h --------------------------------------------- */

void
table_add(struct table *t, struct buf *out, const char *const cells[TABLE_COLUMNS_MAX])
{
	struct layout l = { .widths = { 0 } };

	t->row_count++;
	if (t->screen.columns > 0) {
		for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++)
			buf_printf(&t->cells, "%s%c", cells[i] != NULL ? cells[i] : "", '\0');
		return;
	}

	for (size_t i = 0; i < TABLE_COLUMNS_MAX; i++)
		if (t->columns[i].title != NULL)
			l.widths[i] = t->columns[i].width;

	if (t->row_count == 1)
		put_titles(t, out, &l);
	put_row(t, out, &l, cells);
}

void
table_finish(struct table *t, struct buf *out)
{
	const char *cells[TABLE_COLUMNS_MAX], *at = t->cells.data;

	out->failed = out->failed || t->cells.failed;
	if (t->cells.len > 0 && !out->failed) {
		const struct layout l = choose_layout(t);

		put_titles(t, out, &l);
		for (size_t row = 0; row < t->row_count; row++) {
			at = read_row(at, cells);
			put_row(t, out, &l, cells);
		}
	}

	buf_free(&t->cells);
}
