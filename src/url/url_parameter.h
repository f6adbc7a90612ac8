/* SPDX-License-Identifier: MIT */
/*
 * url_parameter: what a parameter in a server's URL means.  Applications share
 * their URL with rlock, so this includes the parameters of redis-py, go-redis,
 * ioredis and Lettuce.
 */
#ifndef RLOCK_URL_PARAMETER_H
#define RLOCK_URL_PARAMETER_H

#include "util/span.h"

/* The order matters: url_query.c compares by ranges of these values, to find the parameters that
 * are only for Sentinels, and those that need TLS. */
enum url_parameter {
	PARAM_UNKNOWN,
	PARAM_HARMLESS,		/* tunes another client, and is ignored */
	PARAM_DB, PARAM_USER, PARAM_PASSWORD,
	PARAM_ADDR,		/* one more host */
	PARAM_KEY_PREFIX,	/* a prefix that other clients put in front of all keys */
	/* Only for Sentinels.  PARAM_MASTER_NAME also turns a redis:// URL into
	 * one for Sentinels, as in go-redis. */
	PARAM_NAME, PARAM_MASTER_NAME,
	PARAM_SENTINEL_USER, PARAM_SENTINEL_PASSWORD, PARAM_SENTINEL_FILE,
	/* About TLS. */
	PARAM_TLS,		/* whether to use TLS */
	PARAM_VERIFY,		/* whether to check the certificate */
	PARAM_SKIP_VERIFY,	/* whether to skip the check of the certificate */
	PARAM_CHECK_HOSTNAME,
	PARAM_CACERT, PARAM_CERT, PARAM_KEY,	/* each of these needs TLS */
	PARAM_OTHER_TLS		/* any other TLS setting; rlock refuses it */
};

/* Case does not matter, and client_name, client-name and clientName are one name. */
enum url_parameter url_parameter_find(struct span name);

#endif
