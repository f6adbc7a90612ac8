/* SPDX-License-Identifier: MIT */
#include "options/mistakes.h"

#include <stdio.h>
#include <string.h>

#include "util/parse.h"
#include "options/clean.h"
#include "options/option_table.h"
#include "options/password.h"

#define CRLF_ADVICE "the script that starts rlock has Windows line ends"

bool
mistake_is_option_word(const char *word)
{
	const struct option_def *def;

	if (word[0] != '-' || word[1] == '\0')
		return false;
	if (word[1] == '-')
		return word[2] == '\0' ||
		    option_find_long(word + 2, strcspn(word + 2, "="), NULL) !=
		    NULL;
	for (word++; *word != '\0'; word++) {
		if ((def = option_find_short(*word)) == NULL)
			return false;
		/* -w10 is an option, but -test is more likely a name. */
		if (def->arg != NULL)
			return word[1] == '\0' ||
			    strspn(word + 1, SPAN_DIGITS) > 0 ||
			    strstr(word, "://") != NULL;
	}
	return true;
}

const char *
mistake_advice_for_option(const char *option)
{
	size_t len = strlen(option);

	if (strcmp(option, "-p") == 0 ||
	    parse_is_one_of(option, len, "--host --hostname --port --db --tls"))
		return "give the server as -u redis://HOST:PORT, or -u rediss://HOST:PORT for TLS";
	if (strcmp(option, "-a") == 0 ||
	    parse_is_one_of(option, len, "--auth --user --username"))
		return "give the user in the URL, and the password with --password-file";
	if (parse_is_one_of(option, len, "--cacert --cert --insecure"))
		return "the options about TLS begin with --tls-";
	if (strchr(option, '\r') != NULL)
		return CRLF_ADVICE;
	if (strcmp(option, "--config") == 0)
		return "name the file in RLOCK_CONFIG";
	return NULL;
}

/* Returns advice if a word that ended the options was meant to be one of them. */
static const char *
advice_for_stray_word(const char *word)
{
	uint32_t first =
	    clean_find_non_ascii((struct span) { word, strnlen(word, 3) });
	char as_unit[20];
	int64_t ms;

	/* Word processors turn "-" and "--" into these dashes. */
	if ((first >= 0x2010 && first <= 0x2015) || first == 0x2212)
		return "it begins with a typographic dash; options begin with '-'";
	if (first == 0xa0)
		return "it has a no-break space instead of a blank";
	snprintf(as_unit, sizeof(as_unit), "1%s", word);
	if (*word != '\0' && word[strspn(word, SPAN_DIGITS)] != '\0' &&
	    parse_duration(as_unit, &ms, NULL) == 0)
		return "write a duration without blanks, such as 1h30m, or put it in quotes";
	return NULL;
}

int
mistake_explain_missing_key(char *const *command, struct fault *fault)
{
	const char *advice;
	bool key_follows = false;
	char shown[PASSWORD_QUOTE_MAX];
	int i;

	if (command != NULL) {
		advice = advice_for_stray_word(command[0]);
		for (i = 1; command[i] != NULL && !key_follows; i++)
			key_follows = strncmp(command[i], "-k", 2) == 0 ||
			    strncmp(command[i], "--key", 5) == 0;
		if (advice != NULL || key_follows)
			return fault_set_advised(fault, FAULT_USAGE,
			    "'%s' is taken as the command, so the options end there, without -k KEY",
			    advice != NULL ?
				advice :
				"put all options before the command",
			    password_safe_quote(command[0], shown));
	}
	return fault_set_advised(fault, FAULT_USAGE,
	    "missing -k KEY, the name of the lock",
	    "example: rlock -k NAME ./job.sh");
}

void
mistake_add_command_hint(const char *command, struct fault *fault)
{
	const char *advice = advice_for_stray_word(command);

	if (strpbrk(command, " \t\n|&;<>()$`\"'*?=") != NULL ||
	    strcmp(command, "cd") == 0 || strcmp(command, "export") == 0 ||
	    strcmp(command, "source") == 0)
		advice = "use -c to run a shell command";
	else if (span_ends_with(span_from_text(command), "\r"))
		advice = CRLF_ADVICE;
	if (advice != NULL)
		fault_advise(fault, "%s", advice);
}
