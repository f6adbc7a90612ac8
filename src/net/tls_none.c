/* SPDX-License-Identifier: MIT */
/*
 * tls_none: takes the place of all other tls files with `make TLS=0`.  There is
 * never a struct tls, so nobody calls the functions that need one.
 */
#include "net/tls.h"

void
tls_read_files(const struct tls_options *)
{
}

const char *
tls_library(struct fault *fault)
{
	fault_set(fault, FAULT_SETUP, 0, "this rlock was built without TLS (by make TLS=0)");
	return NULL;
}

int
tls_prepare(const struct tls_options *, struct fault *fault)
{
	(void)tls_library(fault);
	return -1;
}

struct tls *
tls_new(const struct tls_options *o, const struct endpoint *, struct fault *fault)
{
	(void)tls_prepare(o, fault);
	return NULL;
}

void
tls_delete(struct tls *)
{
}

int
tls_handshake(struct tls *, int)
{
	return -1;
}

ssize_t
tls_send(struct tls *, int, const void *, size_t)
{
	return -1;
}

ssize_t
tls_recv(struct tls *, int, void *, size_t)
{
	return -1;
}

bool
tls_wants_write(const struct tls *)
{
	return false;
}

bool
tls_is_unproven(const struct tls *)
{
	return false;
}

void
tls_fail_as_plain(struct tls *)
{
}

const struct fault *
tls_fault(const struct tls *)
{
	return NULL;
}
