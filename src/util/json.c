/* SPDX-License-Identifier: MIT */
#include "util/json.h"

#include <inttypes.h>
#include <stddef.h>
#include <sys/param.h>

#include "util/text.h"

/* Writes a JSON string.  A byte that is not valid UTF-8 becomes U+FFFD, followed by the byte's
 * value in two hex digits.  So texts that differ only in such bytes still differ in the output. */
static void
put_string(struct buf *out, const char *text)
{
	size_t len;

	buf_puts(out, "\"");
	for (const char *p = text; *p != '\0'; p += MAX(len, 1)) {
		len = text_char_len(p, SIZE_MAX);
		if (len == 0)
			buf_printf(out, "\\ufffd%02X", (unsigned char)*p);
		else if (*p == '"' || *p == '\\' ||
		    text_is_command_bracket(text, (size_t)(p - text)) ||
		    text_is_control(text_code_point(p, len)))
			buf_printf(out, "\\u%04" PRIx32, text_code_point(p, len));
		else
			buf_put(out, p, len);
	}
	buf_puts(out, "\"");
}

/* Writes a comma, unless this is the first member or element, and then the name, if there is one.
 * `out` may hold several JSON documents, one per line, so a new line needs no comma either. */
static void
put_comma_and_name(struct buf *out, const char *name)
{
	char last = out->len == 0 ? '{' : out->data[out->len - 1];

	if (last != '{' && last != '[' && last != '\n')
		buf_puts(out, ", ");
	if (name != NULL) {
		put_string(out, name);
		buf_puts(out, ": ");
	}
}

void
json_open_object(struct buf *out, const char *name)
{
	put_comma_and_name(out, name);
	buf_puts(out, "{");
}

void
json_close_object(struct buf *out)
{
	buf_puts(out, "}");
}

void
json_close_document(struct buf *out)
{
	buf_puts(out, "}\n");
}

void
json_open_list(struct buf *out, const char *name)
{
	put_comma_and_name(out, name);
	buf_puts(out, "[");
}

void
json_close_list(struct buf *out)
{
	buf_puts(out, "]");
}

void
json_put_text_or_null(struct buf *out, const char *name, const char *text)
{
	put_comma_and_name(out, name);
	if (*text == '\0')
		buf_puts(out, "null");
	else
		put_string(out, text);
}

void
json_put_number_or_null(struct buf *out, const char *name, int64_t value)
{
	put_comma_and_name(out, name);
	if (value < 0)
		buf_puts(out, "null");
	else
		buf_printf(out, "%" PRId64, value);
}

void
json_put_bool(struct buf *out, const char *name, bool value)
{
	put_comma_and_name(out, name);
	buf_puts(out, value ? "true" : "false");
}
