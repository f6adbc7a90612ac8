/* SPDX-License-Identifier: MIT */
#include "output/holder_text.h"

#include <stdio.h>
#include <string.h>

#include "util/holder_token.h"
#include "util/text.h"

/* If the lock's key holds a value that is not a token of rlock, show at most this many bytes. */
#define FOREIGN_LEN 40

static void
describe_holder(const char *token, size_t len, bool with_time, char *out, size_t cap)
{
	size_t shown = text_len_fitting_bytes(token, len, FOREIGN_LEN);
	char foreign[4 * FOREIGN_LEN + 1], pid[32] = "", when[32] = "";
	struct token_fields f;

	token_parse(token, len, false, &f);
	if (!f.valid) {
		text_escape(foreign, sizeof(foreign), token, shown);
		snprintf(out, cap, "another program (%s%s)", foreign, shown < len ? "..." : "");
		return;
	}

	if (f.pid > 0)
		snprintf(pid, sizeof(pid), "pid %lld%s", (long long)f.pid,
		    f.note[0] != '\0' ? ", " : "");
	bool known = pid[0] != '\0' || f.note[0] != '\0';
	if (with_time)
		text_format_local_time(f.started_ms, when, sizeof(when));

	snprintf(out, cap, "%s%s%s%s%s%s%s%s%s%s", f.min_hold ? "--min-hold, after a run by " : "",
	    f.user[0] != '\0' ? f.user : "somebody", f.host[0] != '\0' ? "@" : "", f.host,
	    known ? " (" : "", pid, f.note, known ? ")" : "", when[0] != '\0' ? ", asked at " : "",
	    when);
}

const char *
holder_text_describe(const char *token, char *out, size_t cap)
{
	describe_holder(token, strlen(token), false, out, cap);
	return out;
}

void
holder_text_describe_with_time(const char *token, size_t len, char *out, size_t cap)
{
	describe_holder(token, len, true, out, cap);
}
