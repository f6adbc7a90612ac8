/* SPDX-License-Identifier: MIT */
/*
 * cron_status_flaw: the ways in which a command can exit with a misleading status, and the message for each.
 */
#ifndef RLOCK_CRON_STATUS_FLAW_H
#define RLOCK_CRON_STATUS_FLAW_H

#include <stdint.h>

#include "util/fault.h"

/* They are reported in this order, because the fix for one can remove a later one. */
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

/* A set of flaws has the bit FLAW(flaw), shifted left by one or both of these if that applies.  A flaw
 * is enclosed if it stands between brackets, or in a part of a pipeline. */
#define FLAW(flaw) (UINT64_C(1) << (flaw))
enum { FLAW_ENCLOSED = STATUS_FLAWS, FLAW_IN_STRING = 2 * STATUS_FLAWS };

static_assert(4 * STATUS_FLAWS <= 64);

/* Nothing in a command covers the first two of these sets, but a failure at its end covers the second.
 * A final "exit $s" covers the third. */
#define FLAWS_WITHOUT_EXCUSE (FLAW(FLAW_EARLY_EXIT) - 1)
#define FLAWS_OF_EARLY_EXIT (FLAW(FLAW_EARLY_EXIT) | FLAW(FLAW_EARLY_EXIT + FLAW_IN_STRING))
#define FLAWS_OF_CHOICE (FLAW(FLAW_PIPELINE) - FLAW(FLAW_CONDITION))

/* A final exit does not cover flaws between brackets.  A saved status would not outlast a subshell. */
uint64_t cron_status_flaw_enclose(uint64_t flaws);

/* Returns the flaws that do not depend on how the steps are joined: a '&', a final grep, and
 * a status between double quotes. */
uint64_t cron_status_flaw_find_in_text(const char *text, const char *shell);

/* Returns 0 if the set is empty.  Otherwise returns -1, and a fault for the first flaw of the command,
 * which `shell` runs. */
int cron_status_flaw_report(uint64_t flaws, const char *command, const char *shell, struct fault *fault);

#endif
