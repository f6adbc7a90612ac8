/* SPDX-License-Identifier: MIT */
/*
 * resp: turns commands into the bytes of the Redis protocol (RESP), and, with hiredis, received
 * bytes into replies.  Sending and receiving is left to the caller.
 */
#ifndef RLOCK_RESP_H
#define RLOCK_RESP_H

#include <stddef.h>

#include "util/buf.h"
#include "util/fault.h"
#include "protocol/reply.h"

struct resp_parser;

/* Make a parser for the bytes of one connection.  Returns NULL if there is no memory. */
struct resp_parser *resp_new_parser(void);
void resp_free_parser(struct resp_parser *resp);

/* Append a command of argc words to out. */
void resp_append_command(struct buf *out, int argc, const char *const *argv);

/* Add bytes that were received.  If there is no memory, the next call of resp_next_reply
 * fails. */
void resp_feed(struct resp_parser *resp, const char *data, size_t len);

/*
 * Set *reply to the next complete reply, which the caller frees with resp_free_reply, or to
 * NULL if more bytes are needed.  Returns 0, or -1 if the bytes are not RESP, if the reply is too
 * large, or if there is no memory.  resp_fault then says which.
 */
int resp_next_reply(struct resp_parser *resp, struct reply **reply);
const struct fault *resp_fault(const struct resp_parser *resp);
void resp_free_reply(struct reply *reply);

/* Returns true if this is a message from a channel that rlock has subscribed to, and not the reply
 * to a request.  *text and *len are then set to the content of the message. */
bool resp_is_message(const struct reply *reply, const char **text, size_t *len);

/* Append the "hiredis:" line of --version. */
void resp_put_library_version(struct buf *out);

#endif
