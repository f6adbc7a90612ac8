/* SPDX-License-Identifier: MIT */
/*
 * tls_none: takes the place of all other tls files with `make TLS=0`.  There is
 * never a struct tls, so nobody calls the functions that need one.
 */
#include "net/tls.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

void
tls_read_files(const struct tls_options *o)
{
}

const char *
tls_library(struct fault *fault)
{
	fault_set(fault, FAULT_SETUP, 0, "this rlock was built without TLS (by make TLS=0)");
	return NULL;
}

int
tls_prepare(const struct tls_options *o, struct fault *fault)
{
	(void)tls_library(fault);
	return -1;
}

struct tls *
tls_new(const struct tls_options *o, const struct endpoint *server, struct fault *fault)
{
	(void)tls_prepare(o, fault);
	return NULL;
}

void
tls_delete(struct tls *t)
{
}

int
tls_handshake(struct tls *t, int fd)
{
	return -1;
}

ssize_t
tls_send(struct tls *t, int fd, const void *data, size_t len)
{
	return -1;
}

ssize_t
tls_recv(struct tls *t, int fd, void *data, size_t cap)
{
	return -1;
}

bool
tls_wants_write(const struct tls *t)
{
	return false;
}

bool
tls_is_unproven(const struct tls *t)
{
	return false;
}

void
tls_fail_as_plain(struct tls *t)
{
}

const struct fault *
tls_fault(const struct tls *t)
{
	return NULL;
}
