/* SPDX-License-Identifier: MIT */
#include "util/password.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "util/clean.h"
#include "util/file.h"
#include "util/text_file.h"

#define KEY_LEN_MIN 64 /* the length of an Ed25519 private key in base64 */

/* Returns what follows the longest beginning of the path that exists. */
static const char *
skip_existing_part(const char *path)
{
	char part[PATH_MAX];
	struct stat st;
	size_t at = strspn(path, "/");

	while (path[at] != '\0') {
		size_t end = at + strcspn(path + at, "/");
		snprintf(part, sizeof(part), "%.*s", (int)end, path);
		if (lstat(part, &st) == -1)
			break;
		at = end + strspn(path + end, "/");
	}
	return path + at;
}

bool
password_path_may_be_key(const char *path)
{
	const char *rest = skip_existing_part(path);
	bool may_be_base64 = strchr(rest, '.') == NULL;

	return strlen(rest) >= KEY_LEN_MIN && (may_be_base64 || strstr(rest, "-----") != NULL);
}

bool
password_path_may_be_url(const char *path)
{
	return strncmp(path, "//", 2) == 0 && strpbrk(path, "@:") != NULL &&
	    skip_existing_part(path) == path + 2;
}

/* Whether a message may show `path`.  The user may have given the password itself instead of the
 * name of its file. */
static bool
is_clearly_a_path(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 ||
	    (errno != ENAMETOOLONG && strspn(path, "/.~$\"' ") > 0 && strchr(path, '/') != NULL);
}

char *
password_read(const char *path, int64_t *wait_ms, struct fault *fault)
{
	char *password = text_file_read(path, TEXT_FILE_FIRST_LINE, wait_ms, fault);
	if (password != NULL && *password != '\0')
		return password;

	if (password != NULL)
		fault_set_usage(fault, "its first line is empty");
	free(password);

	if (is_clearly_a_path(path))
		fault_prefix(fault, "'%s'", PASSWORD_SAFE(path));
	else
		fault_advise(fault, "give the name of a file, not the password itself");
	return NULL;
}

char *
password_read_again(const char *path)
{
	struct fault ignored;
	struct stat st;
	char absolute[PATH_MAX];

	path = file_absolute_path(path, absolute);
	/* Do not open a pipe, such as that of <(COMMAND), again: this could
	 * block, or take data that another process waits for. */
	if (stat(path, &st) == -1 || !S_ISREG(st.st_mode))
		return NULL;
	return password_read(path, NULL, &ignored);
}

void
password_add_hint(const char *password, struct fault *fault)
{
	char phrase[CLEAN_PHRASE_MAX];

	if (clean_describe_leftover(span_from_text(password), phrase))
		fault_advise(fault, "the password %s", phrase);
}

static void
hide_in_one_url(char *url, size_t len)
{
	static const char name[] = "password=";
	struct span all = { url, len }, rest, query;

	span_until(all, ":/?@", &rest);
	rest = span_begins_with(rest, "://") ? span_skip(rest, 3) : all;
	if (span_begins_with(rest, "/"))
		rest.len = 0;

	/* In X@HOST, all of X may be a password.  USER:PASSWORD ends at the last
	 * '@', since a password may contain a raw one. */
	const char *at = span_find_last(span_until(rest, "?", &query), '@');
	const char *from = rest.at;
	const char *colon = span_find(rest, ':');
	if (colon != NULL && (at == NULL || colon < at)) {
		from = colon + 1;
		at = span_find_last(rest, '@');
	}

	for (size_t i = 0; i + sizeof(name) <= len; i++)
		if (strncasecmp(url + i, name, sizeof(name) - 1) == 0)
			for (i += sizeof(name) - 1; i < len && url[i] != '&';)
				url[i++] = '*';

	if (at != NULL && from < at)
		memset(url + (from - url), '*', (size_t)(at - from));
}

void
password_hide_in_url(char *text)
{
	struct span list = span_from_text(text), url;

	while (list.len > 0) {
		url = clean_next_url(&list);
		hide_in_one_url(text + (url.at - text), url.len);
	}
}

/* Returns the length of the login at the beginning of text, or 0.  It has one of the forms
 * :PASSWORD, USER:PASSWORD@ and PASSWORD@, and the password may contain a '/'. */
static size_t
measure_login(const char *text)
{
	const char *at = strrchr(text, '@');

	if (at == NULL)
		return *text == ':' ? strlen(text) : 0;
	if (strcspn(text, ":@") < strcspn(text, "/") || strstr(text, "@/") != NULL)
		return (size_t)(at - text);
	return 0;
}

void
password_hide_in_path(char *path)
{
	static const char name[] = "password=";
	char *first = path + strspn(path, "/"), *parameter = strcasestr(path, name);

	if (*path == '/' && measure_login(first) > 0 && skip_existing_part(path) == first)
		memset(first, '*', measure_login(first));

	/* The path is decoded, so a '&' can be part of the password. */
	if (parameter != NULL)
		memset(parameter + strlen(name), '*', strlen(parameter) - strlen(name));
}

const char *
password_safe_quote(const char *word, char out[PASSWORD_QUOTE_MAX])
{
	const char *scheme_end = strstr(word, "://");
	int len = snprintf(out, PASSWORD_QUOTE_MAX, "%s", word);

	/* The '@' that shows where the password ends may have been cut off. */
	if (scheme_end != NULL && len >= PASSWORD_QUOTE_MAX)
		snprintf(out, PASSWORD_QUOTE_MAX, "%.*s://...", (int)(scheme_end - word), word);
	else if (password_path_may_be_url(word))
		snprintf(out, PASSWORD_QUOTE_MAX, "//...");
	else if (scheme_end != NULL || strcasestr(word, "password=") != NULL)
		password_hide_in_url(out);

	if (scheme_end == NULL)
		password_hide_in_path(out);
	return out;
}
