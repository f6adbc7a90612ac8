/* SPDX-License-Identifier: MIT */
#include "url/url_parameter.h"

#include <ctype.h>
#include <string.h>

/* In each row, the names are separated by spaces.  A '-' stands for '-', '_', '.' or nothing, and a
 * final '*' for any ending.  The first row that matches counts. */
static const struct {
	enum url_parameter meaning;
	const char *names;
} rows[] = {
	{ PARAM_DB, "db database virtual-host" },
	{ PARAM_USER, "user username" },
	{ PARAM_PASSWORD, "password" },
	{ PARAM_ADDR, "addr" },
	{ PARAM_KEY_PREFIX, "key-prefix prefix" },
	{ PARAM_NAME, "name sentinel-master-id" },
	{ PARAM_MASTER_NAME, "master-name" },
	{ PARAM_SENTINEL_USER, "sentinel-user sentinel-username" },
	{ PARAM_SENTINEL_PASSWORD, "sentinel-password" },
	{ PARAM_SENTINEL_FILE, "sentinel-password-file" },
	{ PARAM_TLS, "ssl tls" },
	{ PARAM_VERIFY,
	    "ssl-cert-reqs verify-peer reject-unauthorized "
	    "tls-reject-unauthorized" },
	{ PARAM_SKIP_VERIFY, "skip-verify insecure-skip-verify insecure" },
	{ PARAM_CHECK_HOSTNAME, "ssl-check-hostname" },
	{ PARAM_CACERT, "ssl-ca-certs" },
	{ PARAM_CERT, "ssl-certfile" },
	{ PARAM_KEY, "ssl-keyfile" },
	{ PARAM_OTHER_TLS, "ssl* tls* start-tls enable-tls* sentinel-tls*" },
	/* redis-py */
	{ PARAM_HARMLESS,
	    "timeout socket-timeout socket-connect-timeout socket-keepalive "
	    "socket-keepalive-options socket-read-size socket-type "
	    "retry-on-timeout retry-on-error max-connections "
	    "health-check-interval decode-responses encoding encoding-errors "
	    "charset client-name lib-name lib-version protocol "
	    "single-connection-client read-from-replicas require-full-coverage "
	    "skip-full-coverage-check cluster-error-retry-attempts "
	    "legacy-responses" },
	/* go-redis */
	{ PARAM_HARMLESS,
	    "dial-timeout dialer-* read-timeout write-timeout "
	    "context-timeout-enabled max-retries min-retry-backoff "
	    "max-retry-backoff pool* pipeline-* max-concurrent-dials "
	    "min-idle-conns max-idle-conns max-active-conns conn-max-* "
	    "max-conn-age idle-timeout idle-check-frequency read-buffer-size "
	    "write-buffer-size max-redirects read-only route-by-latency* "
	    "route-randomly replica-only use-disconnected-replicas "
	    "failing-timeout-seconds disable-identity identity-suffix "
	    "unstable-resp3" },
	/* ioredis */
	{ PARAM_HARMLESS,
	    "family connect-timeout command-timeout disconnect-timeout "
	    "keep-alive no-delay connection-name lazy-connect "
	    "enable-offline-queue enable-ready-check enable-auto-pipelining "
	    "auto-resubscribe auto-resend-unfulfilled-commands "
	    "max-retries-per-request max-loading-retry-time string-numbers "
	    "drop-buffer-support show-friendly-error-stack disable-client-info "
	    "update-sentinels" },
	/* Lettuce */
	{ PARAM_HARMLESS, "library-name library-version" },
};

/* Whether the name matches `pattern`, which ends at the first space or NUL. */
static bool
matches(struct span name, const char *pattern)
{
	for (; *pattern != ' ' && *pattern != '\0'; pattern++) {
		if (*pattern == '*')
			return true;
		if (*pattern == '-')
			name = span_skip(name, span_count(name, "-_.") > 0);
		else if (name.len > 0 && tolower((unsigned char)*name.at) == *pattern)
			name = span_skip(name, 1);
		else
			return false;
	}
	return name.len == 0;
}

enum url_parameter
url_parameter_find(struct span name)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		for (const char *p = rows[i].names; p != NULL; p = strchr(p, ' ')) {
			p += *p == ' ';
			if (matches(name, p))
				return rows[i].meaning;
		}
	return PARAM_UNKNOWN;
}
