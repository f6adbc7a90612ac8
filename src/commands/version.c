/* SPDX-License-Identifier: MIT */
#include "commands/version.h"

#include "net/tls.h"
#include "redis/resp.h"

#ifndef RLOCK_COMMIT
#define RLOCK_COMMIT "unknown"
#endif

void
version_put(struct buf *out)
{
	struct fault fault;
	const char *tls = tls_library(&fault);

	buf_puts(out, "rlock " RLOCK_VERSION "\ncommit: " RLOCK_COMMIT "\n");
	resp_put_library_version(out);
	if (tls != NULL)
		buf_printf(out, "TLS: %s\n", tls);
	else
		buf_printf(out, "TLS: none; %s\n", FAULT_TEXT(&fault));
}
