/* SPDX-License-Identifier: MIT */
#include "redis/libraries.h"

#include <hiredis/hiredis.h>

#include "redis/tls.h"

void
libraries_put(struct buf *out)
{
	struct fault fault;
	const char *tls = tls_library(&fault);

	buf_printf(out, "hiredis: %d.%d.%d\n", HIREDIS_MAJOR, HIREDIS_MINOR,
	    HIREDIS_PATCH);
	if (tls != NULL)
		buf_printf(out, "TLS: %s\n", tls);
	else
		buf_printf(out, "TLS: none; %s\n", FAULT_TEXT(&fault));
}
