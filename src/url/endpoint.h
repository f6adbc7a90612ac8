/* SPDX-License-Identifier: MIT */
/*
 * endpoint: where a server is, and how to log in.  url/url makes one from a URL.
 */
#ifndef RLOCK_ENDPOINT_H
#define RLOCK_ENDPOINT_H

#include "util/fault.h"

enum endpoint_kind {
	ENDPOINT_TCP, ENDPOINT_UNIX, ENDPOINT_SENTINEL, ENDPOINT_CLUSTER,
	ENDPOINT_LOCAL,		/* locks are files of this host */
	ENDPOINT_NONE		/* no server: run without a lock (--on-unreachable run) */
};

#define ENDPOINT_HOSTS_MAX 16
#define ENDPOINT_LOCAL_SCHEME "local:" /* the only scheme without "//" */

struct endpoint_host {
	char	*host;
	int	 port;
};

enum endpoint_verify { VERIFY_UNSAID, VERIFY_YES, VERIFY_NO };

/* What the parameters of a URL say about TLS.  options/servers merges this into the --tls options,
 * which are the same for all servers. */
struct endpoint_tls {
	enum endpoint_verify	 verify;	/* whether to check the certificate */
	char			*cacert, *cert, *key;	/* paths, or NULL */
};

/* What this process remembers about a URL.  A run has a connection for each lock, and may copy the
 * endpoint, so all copies of an endpoint point to the same struct. */
struct endpoint_shared {
	bool	 has_answered;	/* any server of the URL has sent a reply */
	bool	 has_hinted;	/* rlock has warned that no URL is set, so it uses the default */
};

struct endpoint {
	enum endpoint_kind	 kind;
	char			*host;	/* a host name or IP address; only for ENDPOINT_TCP */
	int			 port;	/* only for ENDPOINT_TCP */
	/* For ENDPOINT_UNIX, this is the path of the socket.  For ENDPOINT_LOCAL, it is the
	 * directory of the lock files, or NULL for the default directory. */
	char			*path;
	char			*user;	/* NULL: the default user */
	/* The URL has X@ without a ':'.  X is in `user`, but redis-cli takes it
	 * for a password, so no message may show it.  If `password` is "", X is
	 * tried as a user, and then as a password. */
	bool			 lone_user;
	/* From --password-file, the URL or REDISCLI_AUTH.  If none of them gives a password, this
	 * is "" if `user` is set, and otherwise NULL. */
	char			*password;
	/* Where the password comes from, as in "the password in REDISCLI_AUTH"; NULL if the user
	 * has given none. */
	const char		*password_origin;
	bool			 plus_in_password; /* ?password= has a '+', which redis-py decodes
						      as a space */
	const char		*password_file;	/* the path of --password-file, or NULL.
						   rlock reads the file again at each login */
	int			 db;
	bool			 tls;
	struct endpoint_tls	 url_tls;
	struct endpoint_host	 hosts[ENDPOINT_HOSTS_MAX]; /* the sentinels,
					   or some servers of the cluster */
	int			 host_count;
	char			*name;	/* the sentinels' name for the primary */
	char			*sentinel_user;
	char			*sentinel_password;
	const char		*sentinel_password_origin;
	char			*sentinel_password_file; /* its path, or NULL; read at each login */
	char			*display_name;	/* the URL without user and password,
						   for messages */
	bool			 is_default;	/* the user gave no URL, so this is the default */
	struct endpoint_shared	*shared;
};

/* Sets display_name and `shared`.  Call this only for a valid URL.  A mistyped URL can be valid,
 * too, so whatever looks like a password in it is hidden.  Returns 0, or -1 and a fault. */
int endpoint_complete(struct endpoint *ep, struct fault *fault);

void endpoint_free(struct endpoint *ep);

/* Whether two URLs name the same server and database.  Their logins may differ. */
bool endpoint_is_same(const struct endpoint *a, const struct endpoint *b);

/* Whether no server is used: for a local: URL, and for a run without any lock. */
bool endpoint_is_serverless(const struct endpoint *ep);

/* If rlock sends plain text to a TLS port, the server accepts the connection, and then closes it or
 * stalls.  So if the URL uses TCP without TLS and the server has never answered, return the advice
 * to use TLS, although a broken server looks the same.  Otherwise return NULL. */
const char *endpoint_advice_about_tls(const struct endpoint *ep);

/* Returns the advice to write one URL for all Sentinels, for a user who has given each Sentinel its
 * own URL, as Celery requires. */
const char *endpoint_advice_about_sentinels(const struct endpoint *ep);

/* Call this when *fault says that `host` cannot be used.  If the name is longer than DNS allows,
 * makes that the cause, and sets saved_errno to ENAMETOOLONG.  Do not refuse such a name before the
 * lookup: /etc/hosts may have it. */
void endpoint_explain_long_host(const char *host, struct fault *fault);

#endif
