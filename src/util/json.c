/* SPDX-License-Identifier: MIT */
#include "util/json.h"

#include <inttypes.h>
#include <stddef.h>

#include "util/text.h"

/* Writes a JSON string.  A byte that is not valid UTF-8 becomes U+FFFD, followed by the byte's
 * value in two hex digits.  So texts that differ only in such bytes still differ in the output. */
static int
put_string(struct buf *out, const char *text)
{
	const char *p = text;
	int status = buf_puts(out, "\"");
	size_t len;

	for (; status == 0 && *p != '\0'; p += len == 0 ? 1 : len) {
		len = text_char_len(p, SIZE_MAX);
		if (len == 0)
			status =
			    buf_printf(out, "\\ufffd%02X", (unsigned char)*p);
		else if ((unsigned char)*p < 0x20 || *p == '"' || *p == '\\' ||
		    *p == 0x7f)
			status = buf_printf(out, "\\u%04x", *p);
		else
			status = buf_put(out, p, len);
	}
	return status == -1 ? -1 : buf_puts(out, "\"");
}

/* Writes a comma, unless this is the first member or element, and then the name, if there is one.
 * `out` may hold several JSON documents, one per line, so a new line needs no comma either. */
static int
put_comma_and_name(struct buf *out, const char *name)
{
	char last = out->len == 0 ? '{' : out->data[out->len - 1];

	if (last != '{' && last != '[' && last != '\n' &&
	    buf_puts(out, ", ") == -1)
		return -1;
	if (name == NULL)
		return 0;
	return put_string(out, name) == -1 ? -1 : buf_puts(out, ": ");
}

int
json_open_object(struct buf *out, const char *name)
{
	return put_comma_and_name(out, name) == -1 ? -1 : buf_puts(out, "{");
}

int
json_close_object(struct buf *out)
{
	return buf_puts(out, "}");
}

int
json_open_list(struct buf *out, const char *name)
{
	return put_comma_and_name(out, name) == -1 ? -1 : buf_puts(out, "[");
}

int
json_close_list(struct buf *out)
{
	return buf_puts(out, "]");
}

/* Writes the text as a JSON string, or null if the text is empty. */
int
json_put_text_or_null(struct buf *out, const char *name, const char *text)
{
	if (put_comma_and_name(out, name) == -1)
		return -1;
	return *text == '\0' ? buf_puts(out, "null") : put_string(out, text);
}

/* Writes the number, or null if it is negative. */
int
json_put_number_or_null(struct buf *out, const char *name, int64_t value)
{
	if (put_comma_and_name(out, name) == -1)
		return -1;
	return value < 0 ? buf_puts(out, "null") :
			   buf_printf(out, "%" PRId64, value);
}

int
json_put_bool(struct buf *out, const char *name, bool value)
{
	if (put_comma_and_name(out, name) == -1)
		return -1;
	return buf_puts(out, value ? "true" : "false");
}
