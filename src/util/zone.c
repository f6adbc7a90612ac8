/* SPDX-License-Identifier: MIT */
#include "util/zone.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "util/parse.h"

#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

static bool
is_zone_file(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	char magic[4];
	bool found;

	if (fd == -1)
		return false;
	found = read(fd, magic, 4) == 4 && memcmp(magic, "TZif", 4) == 0;
	close(fd);
	return found;
}

/* A rule of POSIX begins with an abbreviation and an offset: "CET-1". */
static bool
is_rule(const char *name)
{
	size_t len = strspn(name, LETTERS);

	if (name[0] == '<' && strchr(name, '>') != NULL)
		len = strcspn(name, ">") + 1;
	return len >= 3 &&
	    isdigit((unsigned char)name[len + strspn(name + len, "+-")]);
}

/* glibc and musl take an unknown zone for UTC, and look in different places.
 * So find the file here, and give them its path. */
static bool
find_zone(const char *name, char *setting, size_t cap)
{
	const char *dir = getenv("TZDIR");

	name += name[0] == ':';
	if (dir == NULL || dir[0] != '/')
		dir = "/usr/share/zoneinfo";
	if (name[0] == '/')
		snprintf(setting, cap, "TZ=:%s", name);
	else
		snprintf(setting, cap, "TZ=:%s/%s", dir, name);
	if (is_zone_file(setting + strlen("TZ=:")))
		return true;
	if (name[0] == '\0' ||
	    parse_is_one_of(name, strlen(name), "UTC GMT Etc/UTC Etc/GMT") ||
	    (strcmp(name, "/etc/localtime") == 0 && access(name, F_OK) == -1))
		name = "UTC0";
	snprintf(setting, cap, "TZ=%s", name);
	return is_rule(name);
}

int
zone_enter(struct zone *z, const char *name, struct fault *fault)
{
	const char *source = name[0] != '\0' ? "CRON_TZ" : "TZ";

	if (name[0] == '\0')
		name = getenv("TZ");
	if (name != NULL && !find_zone(name, z->setting, sizeof(z->setting)))
		return fault_set_advised(fault, FAULT_USAGE,
		    "unknown time zone '%.100s' in %s",
		    "check the name, and that tzdata is installed", name,
		    source);
	/* setenv would change what the command inherits. */
	z->saved_environ = environ;
	z->own_environ[0] = z->setting;
	z->own_environ[1] = NULL;
	if (name != NULL)
		environ = z->own_environ;
	tzset();
	return 0;
}

void
zone_leave(const struct zone *z)
{
	environ = z->saved_environ;
	tzset();
}

int64_t
zone_offset(int64_t at)
{
	time_t t = (time_t)at;
	struct tm tm;

	return localtime_r(&t, &tm) == NULL ? 0 : tm.tm_gmtoff / 60 * 60;
}
