/* SPDX-License-Identifier: MIT */
/*
 * servers: completes and checks the settings of the servers, after the command line, the
 * environment and the configuration file have been read.
 */
#ifndef RLOCK_SERVERS_H
#define RLOCK_SERVERS_H

#include "options/config.h"

/* Adds the default server if none is given, sets cfg->display_name, and adds the TLS parameters of
 * the URLs to cfg->tls.  Returns 0, or -1 and a fault if there is no memory. */
int servers_complete(struct config *cfg, struct fault *fault);

/* Refuses URLs that conflict with each other, or with the TLS options.  Returns 0, or -1 and a
 * fault. */
int servers_check(const struct config *cfg, struct fault *fault);

/* Takes each server's password from cfg->password_file, or else from its URL, or else from
 * cfg->env_password.  Returns 0, or -1 and a fault. */
int servers_read_passwords(struct config *cfg, struct fault *fault);

/* Returns the advice for the case that two of the URLs lead to the same server. */
const char *servers_advice_about_duplicate(const struct config *cfg);

#endif
