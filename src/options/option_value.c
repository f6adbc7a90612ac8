/* SPDX-License-Identifier: MIT */
#include "options/option_value.h"

#include <stdio.h>
#include <string.h>

#include "util/parse.h"
#include "util/signal_names.h"

static void
store_integer(struct config *cfg, const struct option_def *def, int64_t value)
{
	char *field = (char *)cfg + def->offset;
	int narrow = (int)value;

	/* The field is an int64_t, an int or an enum.  An enum may be unsigned, but can be written
	 * like an int, since its values are never negative. */
	if (def->size == sizeof(narrow))
		memcpy(field, &narrow, sizeof(narrow));
	else
		memcpy(field, &value, sizeof(value));
}

/* Writes a duration for a message, such as "100ms" or "366d". */
static const char *
format_duration(int64_t ms, char *out, size_t cap)
{
	static const struct {
		const char *name;
		int64_t ms;
	} units[] = { { "d", 86400000 }, { "s", 1000 }, { "ms", 1 } };
	size_t i = 0;

	while (ms % units[i].ms != 0)
		i++;
	snprintf(out, cap, "%lld%s", (long long)(ms / units[i].ms),
	    units[i].name);
	return out;
}

static int
set_duration(struct config *cfg, const struct option_def *def, const char *name,
    const char *value, struct fault *fault)
{
	char least[32], most[32];
	const char *why;
	int64_t ms;

	if (parse_duration(value, &ms, &why) == -1)
		return fault_set(fault, FAULT_USAGE, 0, "%s: '%s' %s", name,
		    value, why);
	if (def->max != 0 && (ms < def->min || ms > def->max))
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s: '%s' is not between %s and %s", name, value,
		    format_duration(def->min, least, sizeof(least)),
		    format_duration(def->max, most, sizeof(most)));
	if (ms < def->min)
		return fault_set(fault, FAULT_USAGE, 0, "%s: '%s' is too short",
		    name, value);
	store_integer(cfg, def, ms);
	return 0;
}

static int
set_count(struct config *cfg, const struct option_def *def, const char *name,
    const char *value, struct fault *fault)
{
	const char *why;
	int64_t n;

	if (parse_count(value, def->min, def->max, &n, &why) == -1)
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s: '%s' %s (%lld to %lld)", name, value, why,
		    (long long)def->min, (long long)def->max);
	store_integer(cfg, def, n);
	return 0;
}

static int
set_string(struct config *cfg, const struct option_def *def, const char *name,
    const char *value, struct fault *fault)
{
	int64_t len = (int64_t)strlen(value);

	if (len < def->min)
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s: the value is empty", name);
	if (def->max != 0 && len > def->max)
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s: '%s' has %lld bytes, but at most %lld are allowed",
		    name, value, (long long)len, (long long)def->max);
	memcpy((char *)cfg + def->offset, &value, sizeof(value));
	return 0;
}

static int
set_choice(struct config *cfg, const struct option_def *def, const char *name,
    const char *value, struct fault *fault)
{
	char all[100] = "";
	int i;

	for (i = 0; def->choices[i] != NULL; i++) {
		if (strcmp(def->choices[i], value) == 0) {
			store_integer(cfg, def, i);
			return 0;
		}
		snprintf(all + strlen(all), sizeof(all) - strlen(all), "%s%s",
		    i == 0			    ? "" :
			def->choices[i + 1] == NULL ? " or " :
						      ", ",
		    def->choices[i]);
	}
	return fault_set(fault, FAULT_USAGE, 0, "%s: '%s' is not %s", name,
	    value, all);
}

static int
add_server_url(struct config *cfg, const char *name, const char *value,
    struct fault *fault)
{
	struct endpoint *next;

	if (*value >= '0' && *value <= '9' &&
	    value[strspn(value, "0123456789")] == '\0')
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s: '%s' is not a URL; in rlock, -u is the server, and not flock's --unlock",
		    name, value);
	if ((next = config_add_server(cfg, fault)) == NULL ||
	    endpoint_parse(value, next, fault) == -1)
		return fault_prefix(fault, "%s", name);
	return 0;
}

static int
set_signal(struct config *cfg, const struct option_def *def, const char *name,
    const char *value, struct fault *fault)
{
	int number = signal_parse(value);

	if (number == -1)
		return fault_set(fault, FAULT_USAGE, 0,
		    "%s: '%s' is not a signal", name, value);
	store_integer(cfg, def, number);
	return 0;
}

/* Parses the value of the option that `def` describes, and stores it in *cfg.  Error messages begin
 * with `name`, such as "option --ttl" or "RLOCK_TTL". */
int
option_value_set(struct config *cfg, const struct option_def *def,
    const char *name, const char *value, struct fault *fault)
{
	switch (def->kind) {
	case KIND_IGNORED:
		return 0;
	case KIND_SET:
		store_integer(cfg, def, def->min);
		return 0;
	case KIND_DURATION:
		return set_duration(cfg, def, name, value, fault);
	case KIND_COUNT:
		return set_count(cfg, def, name, value, fault);
	case KIND_STRING:
		return set_string(cfg, def, name, value, fault);
	case KIND_CHOICE:
		return set_choice(cfg, def, name, value, fault);
	case KIND_SIGNAL:
		return set_signal(cfg, def, name, value, fault);
	case KIND_URL:
		return add_server_url(cfg, name, value, fault);
	case KIND_KEY:
		if (config_add_key(cfg, value) == -1)
			return fault_set(fault, FAULT_USAGE, 0,
			    "%s: more than %d locks", name, CONFIG_KEYS_MAX);
		return 0;
	}
	return fault_set(fault, FAULT_BUG, 0, "%s: unknown kind", name);
}
