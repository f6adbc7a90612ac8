/* SPDX-License-Identifier: MIT */
/*
 * url: parse the URL of a server, of its sentinels, or of a cluster.  These are
 * the forms of a URL:
 *
 *	redis://[USER[:PASSWORD]@]HOST[:PORT][/DB]
 *	rediss://...				(the same over TLS)
 *	unix://[USER[:PASSWORD]@]/PATH[?db=N]	(also redis+unix:// and /PATH)
 *	sentinel://[USER[:PASSWORD]@]HOST[:PORT][,HOST[:PORT]...]/NAME[/DB]
 *						(sentinels:// is TLS)
 *	cluster://[USER[:PASSWORD]@]HOST[:PORT][,HOST[:PORT]...][/DB]
 *						(clusters:// is TLS)
 *	local:[DIR]				(no server: files of this host)
 *
 * USER and PASSWORD are percent-encoded.  They are for the servers that store the
 * locks, not for the sentinels.  NAME is the name by which the sentinels know the
 * primary.  IPv6 addresses are written in brackets.  The schemes and parameters of
 * other clients are accepted, too (see url_scheme.c and url_parameter.h).  Nothing
 * here contacts a server, or reads a file.
 *
 * In a malformed URL, the password could be anywhere.  So error messages quote only the scheme, the
 * name of a parameter, one character, or a text that is just HOST:PORT.
 */
#ifndef RLOCK_URL_H
#define RLOCK_URL_H

#include "url/endpoint.h"

/*
 * Parses a URL.  Returns 0, or -1 and a fault that says what is wrong with the URL.
 * The text of the fault never contains a password.
 */
int url_parse(const char *text, struct endpoint *ep, struct fault *fault);

#endif
