/* SPDX-License-Identifier: MIT */
/*
 * texts: tokens, markers, records of local:, INFO, errors; and what JSON makes
 * of them.
 */
#include <ctype.h>

#include "util/json.h"
#include "util/holder_token.h"
#include "doctor/server_info.h"
#include "protocol/job.h"
#include "protocol/server_error.h"
#include "fuzz.h"
#include "local/record.h"
#include "redis/redirect.h"
#include "output/holder_text.h"

static void
as_token(const char *text, size_t len)
{
	static struct token_fields fields;
	char shown[700];

	token_parse(text, len, false, &fields);
	if (fields.valid)
		MUST(token_is_valid(text, len) || token_is_placeholder(text, len));
	token_parse(text, len, true, &fields);
	holder_text_describe_with_time(text, len, shown, sizeof(shown));
	fuzz_show(shown);
}

/* What is written is read back, and half of it is nothing. */
static void
as_record(const uint8_t *data, size_t len, const char *text)
{
	char line[RECORD_SIZE] = { 0 };
	struct record record, again;

	memcpy(line, data, len < sizeof(line) - 1 ? len : sizeof(line) - 1);
	record_parse(&record, line);
	(void)record_left_ms(&record);
	if (strchr(text, '\n') != NULL || len >= RECORD_TEXT_MAX || *text == '\0' ||
	    isspace((unsigned char)*text))
		return;
	record_make(&record, RECORD_HELD, (struct lock_kind) { .mode = MODE_EXCLUSIVE }, text,
	    data[0] * 100);
	record_format(&record, line);
	record_parse(&again, line);
	MUST(again.state == RECORD_HELD && strcmp(again.text, text) == 0);
	line[strlen(line) / 2] ^= 1;
	record_parse(&again, line);
	MUST(again.state == RECORD_NONE);
}

/* One line of valid JSON: no control bytes, quotes in pairs. */
static void
as_json(const char *text)
{
	struct buf out = { 0 };
	size_t i, quotes = 0;

	json_open_object(&out, NULL);
	json_put_text_or_null(&out, "a", text);
	json_put_number_or_null(&out, "b", 7);
	json_close_object(&out);
	MUST(buf_to_string(&out) != NULL);
	for (i = 0; out.data[i] != '\0'; i++) {
		MUST((unsigned char)out.data[i] >= ' ');
		if (out.data[i] == '\\')
			i++;
		else
			quotes += out.data[i] == '"';
	}
	MUST(quotes == (*text == '\0' ? 4 : 6));
	buf_free(&out);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	char *text = fuzz_text(data, len), part[50];
	struct redirect where;
	struct once_marker marker;
	struct fault fault;

	as_token((const char *)data, len);
	as_record(data, len, text);
	as_json(text);
	if (once_marker_parse(&marker, text) == 0)
		MUST(memchr(marker.token, '\0', sizeof(marker.token)) != NULL);
	(void)server_info_text(text, "role", part, sizeof(part));
	(void)server_info_number(text, "uptime_in_seconds", -1);
	(void)server_info_subfield(text, "lag", part, sizeof(part));
	(void)redirect_from_error(text, &where);
	if (server_error_explain(text, &fault) != FAULT_NONE)
		fuzz_show(FAULT_TEXT(&fault));
	free(text);
	return 0;
}
