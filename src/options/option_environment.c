/* SPDX-License-Identifier: MIT */
/*
 * option_environment: sets an option from its environment variable.
 *
 * An empty RLOCK_URL is an error, since it usually means that a script or a CI system
 * has set the variable from a secret that does not exist.
 */
#include "options/option_environment.h"

#include <stdlib.h>
#include <string.h>

#include "options/option_value.h"

#define BLANKS " \t\n\r\v\f"

/* Parses RLOCK_URL, which holds one or more URLs, separated by blanks. */
static int
add_server_urls(struct config *cfg, const struct option_def *def,
    const char *value, struct fault *fault)
{
	size_t len;
	char *url;
	int error = 0;

	value += strspn(value, BLANKS);
	if (*value == '\0')
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s is empty; write redis://HOST:PORT, or unset the variable",
		    def->env);
	for (; error == 0 && *value != '\0'; value += strspn(value, BLANKS)) {
		len = strcspn(value, BLANKS);
		if ((url = strndup(value, len)) == NULL)
			return fault_set(fault, FAULT_SYSTEM, 0,
			    "out of memory");
		error = option_value_set(cfg, def, def->env, url, fault);
		explicit_bzero(url, len);
		free(url);
		value += len;
	}
	return error;
}

int
option_environment_set(struct config *cfg, const struct option_def *def,
    const char *value, struct fault *fault)
{
	return def->kind == KIND_URL ?
	    add_server_urls(cfg, def, value, fault) :
	    option_value_set(cfg, def, def->env, value, fault);
}
