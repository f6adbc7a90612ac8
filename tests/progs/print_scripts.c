/* SPDX-License-Identifier: MIT */
/*
 * print_scripts: prints each Lua script as rlock sends it, followed by a NUL.
 */
#include <stdio.h>

#include "protocol/script.h"

int
main(void)
{
	const struct script_digest *row;

	for (row = script_digests; row->text != NULL; row++)
		printf("%s%c", row->text, '\0');
	return fflush(stdout) != 0;
}
