/* SPDX-License-Identifier: MIT */
/*
 * login: the commands that rlock sends first on each connection, and what their replies mean.
 */
#ifndef RLOCK_LOGIN_H
#define RLOCK_LOGIN_H

#include <stdbool.h>

#include "util/buf.h"
#include "util/fault.h"
#include "options/endpoint.h"
#include "protocol/reply.h"

/* LOGIN_TRY_USER is an AUTH that takes the X of redis://X@HOST for a user.  The LOGIN_AUTH that
 * follows takes it for a password.  One of the two has to succeed. */
enum login_step { LOGIN_AUTH, LOGIN_SELECT, LOGIN_NAME, LOGIN_ROLE, LOGIN_TRY_USER };

#define LOGIN_STEPS_MAX 5

/*
 * Append the commands to out: AUTH if e has a password, SELECT unless its database is 0, CLIENT
 * SETNAME to give the connection this name (PING if it is NULL), and ROLE if must_be_primary is
 * true.  steps[i] is set to the step of the i-th command.  *first_part is set to the length in
 * bytes of LOGIN_TRY_USER, or to SIZE_MAX without that step.  Returns how many commands there are.
 */
int login_append_commands(struct buf *out, const struct endpoint *e,
    const char *name, bool must_be_primary,
    enum login_step steps[LOGIN_STEPS_MAX], size_t *first_part);

/* Check the reply to the command of this step.  Returns 0, or -1 and a fault if rlock cannot use
 * the connection. */
int login_check_reply(enum login_step step, const struct reply *reply,
    struct fault *fault);

/* A server may send an error, such as "max number of clients reached", and close the connection.
 * Could this reply be such an error?  Any error could, except one that only says that an
 * optional command (LOGIN_NAME, LOGIN_ROLE) is forbidden or unknown. */
bool login_may_explain_close(enum login_step step, const struct reply *reply);

#endif
