/* SPDX-License-Identifier: MIT */
/*
 * quorum_parts: what the files redis/quorum*.c share.  No other file includes it.
 *
 * A round begins when quorum_ask sends a question to the servers, and ends when their votes
 * decide about it.  Some requests are not part of a round, for example a release on a server
 * that has granted the lock too late.  Their answers are not votes.
 */
#ifndef RLOCK_QUORUM_PARTS_H
#define RLOCK_QUORUM_PARTS_H

#include "protocol/answer.h"
#include "redis/majority.h"
#include "redis/quorum.h"

enum round {
	ROUND_ACQUIRE,
	ROUND_RENEW,
	ROUND_RELEASE,
	ROUND_STATUS
};

/* One of the servers. */
struct member {
	struct quorum *quorum;
	struct server *server;
	const struct endpoint *endpoint;
	struct lock lock; /* a copy of quorum->lock, with what this server has answered */
	bool granted;	  /* as far as rlock knows, this run holds the lock on this server */
	bool maybe_granted; /* a request for the lock has no clear answer.  The server
			       may have granted the lock, or may still do so */
	bool unanswered;  /* maybe_granted is set, and the request has failed: there was
			     no answer in time, or the connection broke */
	bool released;	  /* the server may have carried out a release */
	bool outside_round; /* the answer to the last request is not a vote */
	enum lock_op op;  /* the last request */
	int64_t sent_at;  /* when the last request with an answer was sent */
	int64_t limit_ms; /* how long this server may take to answer a request */
	int64_t silent_since; /* when the first request was sent that has no answer yet; 0: none */
	int silent_rounds; /* tries to acquire the lock since this server stopped answering */
	char status_holder[TOKEN_MAX]; /* the holder in the answer to LOCK_STATUS */
	struct fault refusal; /* why it last refused to vote, or FAULT_NONE if it never did */
	bool refusal_reported; /* the user knows about the refusal */
};

struct quorum {
	struct loop *loop;
	const struct config *cfg;
	const struct server_handlers *handlers;
	void *arg;
	int count;
	/* The fields below describe the current round, or the last one if it has ended. */
	bool asking; /* the round is under way: more votes are needed for a result */
	enum round round;
	struct lock *lock; /* from quorum_ask; each member has a copy */
	enum lock_op op;
	int64_t sent_at;
	enum vote votes[CONFIG_SERVERS_MAX];
	char holder[TOKEN_MAX];
	bool endless; /* the holder's lock has no expiry */
	struct fault fault;	/* the first fault of this round, or the one that ends it */
	bool fault_ends_round;		/* this fault ends the round, whatever the others vote */
	struct loop_timer round_timer; /* counts the votes right after a renewal or release has
				      begun, since perhaps no server had to be asked */
	struct loop_timer rival_timer; /* acquires the lock on the servers that had
					     granted it to a rival run, which has
					     released it by then */
	bool last_round_failed; /* the last round ended with a call of the handler `failed`.
				   A release that succeeds later does not clear this */
	struct member members[]; /* `count` of them */
};

/* The vote of this server in the current round. */
enum vote *member_vote(const struct member *m);

/* Send a request to this server.  If outside_round is set, its answer is not a vote. */
void member_ask(struct member *m, enum lock_op op, bool outside_round);
void member_ask_release(struct member *m, bool outside_round);

/*
 * Release the lock on this server, which has granted it, or may still do so.  The release
 * follows the request for the lock on the same connection.
 *
 * The connection stays open, unless the request has failed.  If rlock closed it too early, the
 * server could not send its answer to the request, and might then not read the release.
 */
void member_release_possible_grant(struct member *m);

/* A majority of the servers has granted the lock to this run, but this server has not, or
 * has lost it: acquire the lock on this server, too. */
void member_acquire_missing_lock(struct member *m);

/* Note the fault, if it is the first one of the round.  If has_url is not set, add the URL of the
 * server at the beginning of the text. */
void quorum_note_first_fault(struct member *m, const struct fault *fault,
    bool has_url);

/* quorum_ask_server.c: the handlers for each server; their argument is the member. */
extern const struct server_handlers quorum_member_handlers;

/* quorum_end_round.c: acquire the lock on the servers that had granted it to another run. */
void quorum_acquire_after_rival_released(void *arg);

/* quorum_end_round.c: end the round, if the votes so far decide about it. */
void quorum_end_round_if_decided(struct quorum *q);

/* What the votes so far mean; VOTE_OPEN if more are needed, and always in ROUND_STATUS. */
enum vote quorum_count_votes(const struct quorum *q);

/* Call the handler `failed` for the current question. */
void quorum_report_failure(struct quorum *q, enum server_failure why);

/* quorum_status.c: count the answer of this server to LOCK_STATUS as its vote, and end the round if
 * the votes decide about it.  If the server has failed, the caller first sets its vote, and answer
 * is NULL. */
void quorum_count_status_vote(struct member *m, const struct answer *answer);

#endif
