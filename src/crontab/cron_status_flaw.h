/* SPDX-License-Identifier: MIT */
/*
 * cron_status_flaw: the ways in which a command can exit with a misleading status, and the message for each.
 */
#ifndef RLOCK_CRON_STATUS_FLAW_H
#define RLOCK_CRON_STATUS_FLAW_H

#include <stdint.h>

#include "util/fault.h"

/* The flaws are reported in this order, because the fix for one can remove a later one. */
enum cron_status_flaw {
	FLAW_AMPERSAND_IN_WORD,
	FLAW_AMPERSAND,
	FLAW_BASH_REDIRECTION,
	FLAW_PIPEFAIL_IN_SH,
	FLAW_DOUBLE_QUOTES,
	FLAW_EARLY_EXIT,
	FLAW_CONDITION,
	FLAW_SAVED,
	FLAW_REPORT,
	FLAW_OR,
	FLAW_BROAD_TRUE,
	FLAW_LOOP,
	FLAW_THEN,
	FLAW_THEN_READS_STATUS,
	FLAW_PIPELINE,
	FLAW_FILTER,
	STATUS_FLAWS
};

/* In a set, a flaw has the bit FLAW(flaw).  That bit is shifted left by FLAW_ENCLOSED if the flaw
 * stands between brackets or in a part of a pipeline, and by FLAW_IN_STRING if it stands in a -c
 * string.  Both can apply. */
#define FLAW(flaw) (UINT64_C(1) << (flaw))
enum { FLAW_ENCLOSED = STATUS_FLAWS, FLAW_IN_STRING = 2 * STATUS_FLAWS };

static_assert(4 * STATUS_FLAWS <= 64);

/* A later step can cover a flaw, so that it is not reported.  Nothing covers FLAWS_WITHOUT_EXCUSE.
 * Only a failure at the end, such as "exit 1", covers FLAWS_OF_EARLY_EXIT.  A final "exit $s"
 * covers FLAWS_OF_CHOICE. */
#define FLAWS_WITHOUT_EXCUSE (FLAW(FLAW_EARLY_EXIT) - 1)
#define FLAWS_OF_EARLY_EXIT (FLAW(FLAW_EARLY_EXIT) | FLAW(FLAW_EARLY_EXIT + FLAW_IN_STRING))
#define FLAWS_OF_CHOICE (FLAW(FLAW_PIPELINE) - FLAW(FLAW_CONDITION))

/* Marks the FLAWS_OF_CHOICE in the set as enclosed, so that an "exit $s" after the brackets does
 * not cover them: a status that was saved in a subshell is lost when that ends. */
uint64_t cron_status_flaw_enclose(uint64_t flaws);

/* Returns the flaws that do not depend on how the steps are joined: a '&', a final grep, and a "$?"
 * or "exit $s" in a -c string between double quotes. */
uint64_t cron_status_flaw_find_in_text(const char *text, const char *shell);

/* Returns 0 if the set is empty.  Otherwise returns -1, and a fault for the first flaw of the command,
 * which `shell` runs. */
int cron_status_flaw_report(uint64_t flaws, const char *command, const char *shell, struct fault *fault);

#endif
