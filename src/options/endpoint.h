/* SPDX-License-Identifier: MIT */
/*
 * endpoint: parse the URL of a server, or of several that belong together.  These are
 * the forms of a URL:
 *
 *	redis://[USER[:PASSWORD]@]HOST[:PORT][/DB]
 *	rediss://...				(the same over TLS)
 *	unix://[USER[:PASSWORD]@]/PATH[?db=N]	(also redis+unix:// and /PATH)
 *	sentinel://[USER[:PASSWORD]@]HOST[:PORT][,HOST[:PORT]...]/NAME[/DB]
 *						(sentinels:// is TLS)
 *	cluster://[USER[:PASSWORD]@]HOST[:PORT][,HOST[:PORT]...]
 *						(clusters:// is TLS)
 *	local:[DIR]				(no server: files of this host)
 *
 * USER and PASSWORD are those of the data servers, percent-encoded.  IPv6
 * addresses are written in brackets.  Query parameters are db, user, password,
 * and for sentinels also name, sentinel-user and sentinel-password.  Nothing
 * here contacts a server.
 */
#ifndef RLOCK_ENDPOINT_H
#define RLOCK_ENDPOINT_H

#include <stdbool.h>

#include "util/fault.h"

enum endpoint_kind {
	ENDPOINT_TCP, ENDPOINT_UNIX, ENDPOINT_SENTINEL, ENDPOINT_CLUSTER,
	ENDPOINT_LOCAL,		/* locks are files of this host */
	ENDPOINT_NONE		/* run without any lock; has no URL */
};

#define ENDPOINT_HOSTS_MAX 16

struct endpoint_host {
	char	*host;
	int	 port;
};

struct endpoint {
	enum endpoint_kind	 kind;
	char			*host;	/* TCP: name or address */
	int			 port;	/* TCP */
	char			*path;	/* UNIX: the socket.  LOCAL: the
					   directory, or NULL for the default */
	char			*user;	/* NULL: the default user */
	char			*password;	/* NULL: none was given */
	const char		*password_file;	/* rlock reads it again at each
						   login.  The string is in argv */
	int			 db;
	bool			 tls;
	struct endpoint_host	 hosts[ENDPOINT_HOSTS_MAX]; /* the sentinels,
					   or some servers of the cluster */
	int			 host_count;
	char			*name;	/* SENTINEL: the name of the primary */
	char			*sentinel_user;
	char			*sentinel_password;
	char			*display_name;	/* the URL without passwords, for
						   messages */
	bool			 is_default;	/* no URL was given */
};

/*
 * Parses a URL.  Returns 0, or -1 with a FAULT_USAGE that names the wrong part
 * and how to write it.  The text of the fault never contains a password.
 */
int endpoint_parse(const char *text, struct endpoint *ep, struct fault *fault);

void endpoint_free(struct endpoint *ep);

/* Whether there is no server, so that a lock does not have to be renewed. */
bool endpoint_is_serverless(const struct endpoint *ep);

#endif
