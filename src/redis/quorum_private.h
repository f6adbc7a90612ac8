/* SPDX-License-Identifier: MIT */
/*
 * quorum_private: what the files redis/quorum*.c share.  No other file includes it.
 *
 * A round begins when quorum_ask sends a request to the servers.  Each server's answer, or its
 * failure to answer, is its vote.  The round ends as soon as the votes decide the result.  Some
 * requests are not part of a round, for example a release on a server that has granted the lock
 * too late.  Their answers are not votes.
 */
#ifndef RLOCK_QUORUM_PRIVATE_H
#define RLOCK_QUORUM_PRIVATE_H

#include "protocol/answer.h"
#include "redis/majority.h"
#include "redis/quorum.h"

enum round {
	ROUND_ACQUIRE,
	ROUND_RENEW,
	ROUND_RELEASE,
	ROUND_STATUS
};

/* One of the servers, and what rlock knows about the lock there. */
struct quorum_server {
	struct quorum *quorum;
	struct server *server;
	const struct endpoint *endpoint;
	struct lock lock; /* a copy of quorum->lock, which only this server's answers update */
	bool granted;	  /* as far as rlock knows, this run holds the lock on this server */
	bool maybe_granted; /* a request for the lock has no clear answer.  The server
			       may have granted the lock, or may still do so */
	bool unanswered;  /* maybe_granted is set, and the request has failed: there was
			     no answer in time, or the connection broke */
	/* This server has carried out a release, or may have.  So if it no longer has the lock,
	 * this does not mean that the lock was lost. */
	bool released;
	bool outside_round; /* the answer to the last request is not a vote */
	enum lock_op op;  /* the last request */
	int64_t sent_at;  /* when rlock sent the request that was last answered */
	int64_t limit_ms; /* how long this server may take to answer a request */
	int64_t unanswered_since; /* when the oldest unanswered request was sent; 0: none */
	/* How often rlock has asked for the lock since this server last failed to answer within
	 * limit_ms.  Such a server gets its full time only in every fourth round. */
	int unanswered_rounds;
	char status_holder[TOKEN_MAX]; /* the holder in the answer to LOCK_STATUS */
	/* This server's last error of the kind that waiting does not fix, such as a wrong
	 * password.  Its code is FAULT_NONE if there was none. */
	struct fault refusal;
	bool refusal_reported; /* rlock has printed a warning about `refusal` */
};

struct quorum {
	struct loop *loop;
	const struct server_handlers *handlers;
	void *arg;
	int count;
	/* The fields from here to fault_ends_round describe the current or last round. */
	bool asking; /* the round is under way: more votes are needed for a result */
	enum round round;
	struct lock *lock; /* the lock that was passed to quorum_ask; each server has a copy */
	enum lock_op op;
	int64_t sent_at;
	enum vote votes[CONFIG_SERVERS_MAX];
	char holder[TOKEN_MAX];
	bool endless; /* the lock of `holder`, another process, never expires */
	struct fault fault;	/* the first fault of this round, or the one that ends it */
	bool fault_ends_round;		/* `fault` ends the round, whatever the votes are */
	/* A renewal or release goes only to the servers that may have the lock.  If there are none,
	 * no answer would end the round.  So this timer fires at once, and checks whether the round
	 * is already decided. */
	struct loop_timer round_timer;
	/* Two runs that ask at the same time may each get the lock on some servers.  The run
	 * without a majority, the rival, releases it again.  This timer fires after that, so
	 * that this run can acquire the lock on those servers, too. */
	struct loop_timer rival_timer;
	/* The last round has failed.  Its error message already gives a reason, so rlock does not
	 * warn about each server's `refusal`.  A successful release does not clear this flag. */
	bool last_round_failed;
	struct quorum_server servers[]; /* `count` of them */
};

/* The vote of this server in the current round. */
enum vote *quorum_vote_of(const struct quorum_server *s);

/* Send a request to this server.  If outside_round is set, its answer is not a vote. */
void quorum_ask_server(struct quorum_server *s, enum lock_op op, bool outside_round);
void quorum_ask_server_to_release(struct quorum_server *s, bool outside_round);

/*
 * Release the lock on this server, which has granted it, or may still do so.  The release
 * follows the request for the lock on the same connection.
 *
 * The connection stays open, unless the request has failed.  If rlock closed it too early, the
 * server could not send its answer to the request, and might then not read the release.
 */
void quorum_release_on_server(struct quorum_server *s);

/* Call quorum_release_on_server for each server that has granted the lock, or may have. */
void quorum_release_where_maybe_granted(struct quorum *q);

/* This run holds the lock on a majority of the servers, but not on this one: ask for it there, too.
 * The answer is not a vote. */
void quorum_acquire_on_server(struct quorum_server *s);

/* Store the fault in the quorum, if it is the first one of the round.  has_url says that its
 * text already names the server; otherwise the URL is put in front. */
void quorum_note_first_fault(struct quorum_server *s, const struct fault *fault,
    bool has_url);

/* These handlers turn a server's answer, or its failure, into a vote.  Their argument is the
 * server's struct quorum_server. */
extern const struct server_handlers quorum_server_handlers;

/* quorum_end_round.c: the callback of rival_timer; arg is the quorum.  Ask again for the lock on
 * the servers that had granted it to another run, which should have released it by now. */
void quorum_acquire_after_rival_released(void *arg);

/* quorum_end_round.c: end the round if the votes so far decide the result. */
void quorum_end_round_if_decided(struct quorum *q);

/* The result of the round, or VOTE_OPEN if more votes are needed.  Always VOTE_OPEN in
 * ROUND_STATUS, whose votes quorum_cast_status_vote counts. */
enum vote quorum_count_votes(const struct quorum *q);

/* Report to the caller of quorum_ask, through handlers->failed, that the round has failed. */
void quorum_report_failure(struct quorum *q, enum server_failure why);

/* quorum_status.c: count this server's answer to LOCK_STATUS as its vote, and end the round if
 * the result is decided.  If the request has failed, answer is NULL, and the caller has already
 * set *quorum_vote_of(s). */
void quorum_cast_status_vote(struct quorum_server *s, const struct answer *answer);

#endif
