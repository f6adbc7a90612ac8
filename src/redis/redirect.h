/* SPDX-License-Identifier: MIT */
/*
 * redirect: reads the errors by which a server of a cluster sends a request to another server.
 */
#ifndef RLOCK_REDIRECT_H
#define RLOCK_REDIRECT_H

struct redirect {
	char	 host[256];	/* the host to ask; "" means the one that sent the error */
	bool	 host_unknown;	/* the sender does not know the host; `host` is then "" */
	int	 port;
	bool	 asking;	/* ASK, not MOVED: the key is being moved, and the new server only
				   answers if the command ASKING comes first */
};

/*
 * Parse the error "MOVED SLOT HOST:PORT" or "ASK SLOT HOST:PORT" into *to.  SLOT, the key's hash
 * slot in the cluster, is ignored.  Returns false for any other error, and for NULL.  The format is
 * from the "Redis cluster specification".
 */
bool redirect_from_error(const char *error, struct redirect *to);

#endif
