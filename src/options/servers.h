/* SPDX-License-Identifier: MIT */
/*
 * servers: completes the settings of the servers, after the command line, the
 * environment and the configuration file have been read.
 */
#ifndef RLOCK_SERVERS_H
#define RLOCK_SERVERS_H

#include "options/config.h"

/* Adds the default server if none is given, sets cfg->display_name, and adds what the URLs say
 * about TLS to cfg->tls.  Returns 0, or -1 and a fault, also if the URLs do not fit together. */
int servers_complete(struct config *cfg, struct fault *fault);

/* Chooses each server's password: that of cfg->password_file, that of its URL, or
 * cfg->env_password.  Returns 0, or -1 and a fault. */
int servers_read_passwords(struct config *cfg, struct fault *fault);

#endif
