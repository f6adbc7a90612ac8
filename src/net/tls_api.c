/* SPDX-License-Identifier: MIT */
#include "net/tls_api.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>

#ifdef RLOCK_TLS_LINKED

#define ADDRESS(name) .name = name,
struct tls_api ossl = { TLS_API(ADDRESS) };

int
tls_api_load(struct fault *)
{
	return 0;
}

#else

struct tls_api ossl;

/* What rlock uses is the same in OpenSSL 3 and 4. */
static const char *const libraries[] = { "libssl.so.3", "libssl.so.4", NULL };

/* ISO C has no cast from an object pointer to a function pointer, so this
 * copies the bytes. */
static void
look_up(void *library, const char *name, void *pointer, const char **missing)
{
	void *found = dlsym(library, name);

	memcpy(pointer, &found, sizeof(found));
	if (found == NULL)
		*missing = name;
}

int
tls_api_load(struct fault *fault)
{
	const char *missing = NULL;
	void *library = NULL;
	char why[200] = "";

	for (int i = 0; library == NULL && libraries[i] != NULL; i++) {
		library = dlopen(libraries[i], RTLD_NOW | RTLD_LOCAL);
		if (library == NULL && i == 0)
			snprintf(why, sizeof(why), "%s", dlerror());
	}
	if (library == NULL)
		return fault_set_advised(fault, FAULT_SETUP, "on Debian, install libssl3",
		    "TLS needs OpenSSL's libssl.so.3 or libssl.so.4: %s", why);

#define LOOK_UP(name) look_up(library, #name, &ossl.name, &missing);
	TLS_API(LOOK_UP)
	if (missing != NULL)
		return fault_set(fault, FAULT_SETUP, 0, "TLS: this libssl has no %s", missing);
	return 0;
}

#endif

const char *
tls_api_error(void)
{
	const char *text = ossl.ERR_reason_error_string(ossl.ERR_peek_last_error());

	return text == NULL ? "no reason given" : text;
}
