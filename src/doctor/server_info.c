/* SPDX-License-Identifier: MIT */
#include "doctor/server_info.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "util/parse.h"

/* Copies the value of `name` from a text such as "name:value\r\nname:value\r\n" to out, and
 * returns whether it was found.  sep is the character between name and value, and each character
 * in `ends` ends a value. */
static bool
find_value(const char *text, const char *name, char sep, const char *ends, char *out, size_t cap)
{
	size_t len = strlen(name);

	while (text != NULL && *text != '\0') {
		if (strncmp(text, name, len) == 0 && text[len] == sep) {
			size_t value = strcspn(text + len + 1, ends);
			snprintf(out, cap, "%.*s", (int)value, text + len + 1);
			return true;
		}
		text += strcspn(text, ends);
		text += strspn(text, ends);
	}

	out[0] = '\0';
	return false;
}

bool
server_info_text(const char *text, const char *name, char *out, size_t cap)
{
	return find_value(text, name, ':', "\r\n", out, cap);
}

int64_t
server_info_number(const char *text, const char *name, int64_t fallback)
{
	char value[32];

	(void)server_info_text(text, name, value, sizeof(value));
	int64_t number = parse_digits(value, strlen(value), 0, INT64_MAX);
	return number == -1 ? fallback : number;
}

bool
server_info_subfield(const char *value, const char *name, char *out, size_t cap)
{
	return find_value(value, name, '=', ",", out, cap);
}

bool
server_info_is_sentinel(const char *text)
{
	char mode[16];

	/* Valkey calls the field server_mode. */
	return (server_info_text(text, "redis_mode", mode, sizeof(mode)) ||
		   server_info_text(text, "server_mode", mode, sizeof(mode))) &&
	    strcmp(mode, "sentinel") == 0;
}

bool
server_info_is_before(const char *text, int major, int minor)
{
	char version[32], *end;

	if (!server_info_text(text, "redis_version", version, sizeof(version)))
		return false;

	long first = strtol(version, &end, 10);
	return first < major ||
	    (first == major && *end == '.' && strtol(end + 1, NULL, 10) < minor);
}
