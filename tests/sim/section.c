/* SPDX-License-Identifier: MIT */
/*
 * section: takes the place of src/section/section.c.  Once a section has begun, it behaves like the
 * simulated command.
 */
#include "section/section.h"

#include "worker.h"

struct section {
	char unused;
};

struct section *
section_start(struct supervisor *s, const struct section_setup *setup, struct fault *fault)
{
	static struct section section;

	(void)s;
	(void)setup;
	(void)fault;
	worker_begin_task(0);
	return &section;
}

void
section_free(struct section *s)
{
	(void)s;
}

void
section_detach(const struct section_setup *setup)
{
	(void)setup;
}

const struct section_setup *
worker_section_setup(void)
{
	static const struct section_setup setup = { .mark.fd = -1, .notes_fd = -1 };

	return &setup;
}
