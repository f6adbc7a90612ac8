/* SPDX-License-Identifier: MIT */
/*
 * findings: the list of what --doctor has found out.
 */
#ifndef RLOCK_FINDINGS_H
#define RLOCK_FINDINGS_H

#include <stddef.h>

enum finding_level {
	FINDING_OK,
	FINDING_SKIP,	/* the server has refused a check that does not affect exclusion */
	FINDING_WARN,
	FINDING_FAIL
};

struct finding {
	enum finding_level level;
	char	 check[16];	/* the check's name, in one word */
	char	 text[1280];	/* what was found, and what the user can do */
};

struct findings {
	struct finding	*list;
	size_t		 count;
	size_t		 failed;	/* how many have the level FINDING_FAIL */
	int		 error;		/* -1 if a finding was dropped for lack of memory */
};

/* Appends a finding.  A text that is too long is cut.  If memory runs out, sets f->error. */
void findings_add(struct findings *f, enum finding_level level,
    const char *check, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Is there a finding with the same level, check and text? */
bool findings_has(const struct findings *f, const struct finding *one);

/* Does this check have neither a warning nor a failure? */
bool findings_passes(const struct findings *f, const char *check);

void findings_free(struct findings *f);

/* Returns "ok", "skip", "warn" or "fail". */
const char *finding_level_name(enum finding_level level);

#endif
