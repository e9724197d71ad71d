/* lazy.c - shared libraries that are loaded when they are first used. */

#include "base/lazy.h"

#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "base/error.h"

/* The Makefile takes the file names from the linker. */
static_assert(sizeof RK_CURL_FILE > 1 && sizeof RK_GNUTLS_FILE > 1,
	      "the build needs readelf, and a shared libcurl and GnuTLS");
static const struct {
	const char *file;
	const char *newest; /* A function that too old versions lack. */
} libraries[] = {
	/* All versions have it: load_curl() compares the version itself. */
	[LAZY_CURL] = {RK_CURL_FILE, "curl_version_info"},
	[LAZY_GNUTLS] = {RK_GNUTLS_FILE, "gnutls_priority_init2"},
	[LAZY_ZSTD] = {"libzstd.so.1", "ZSTD_compressStream2"},
};

/* No lock, which fork(2) could leave locked: threads that race get the same
 * handle. */
static void *_Atomic handles[LAZY_ZSTD + 1];

/* At exit(3), OpenSSL and GnuTLS free their state, which threads of a lock or a
 * member may still use. OpenSSL can be told not to, unless the program has
 * initialised it before; GnuTLS frees it only when its last user has gone. */
static void
keep_at_exit(void *handle)
{
	const uint64_t no_atexit = 0x80000; /* OPENSSL_INIT_NO_ATEXIT */
	int (*const init_openssl)(uint64_t options, const void *settings) =
		__extension__(int (*)(uint64_t, const void *))
			dlsym(handle, "OPENSSL_init_crypto");
	int (*const init_gnutls)(void) = __extension__(int (*)(void))
		dlsym(handle, "gnutls_global_init");

	if (init_openssl != nullptr)
		init_openssl(no_atexit, nullptr);
	if (init_gnutls != nullptr)
		init_gnutls();
}

enum rk_code
lazy_load(enum lazy_library library, struct rk_error *err)
{
	const char *file = libraries[library].file;
	void *handle;

	if (handles[library] != nullptr)
		return RK_OK;
	handle = dlopen(file, RTLD_LAZY);
	if (handle == nullptr ||
	    dlsym(handle, libraries[library].newest) == nullptr) {
		error_set(err, RK_FAILED, "cannot load %s", dlerror());
		return error_hint(err, "install the package that has %s", file);
	}
	keep_at_exit(handle);
	handles[library] = handle;
	return RK_OK;
}

void *
lazy_find(enum lazy_library library, const char *name)
{
	const int saved = errno;
	struct rk_error err;
	void *address;

	if (lazy_load(library, &err) == RK_OK) {
		address = dlsym(handles[library], name);
		errno = saved;
		if (address != nullptr)
			return address;
		error_set(&err, RK_FAILED, "cannot load %s", dlerror());
	}
	fprintf(stderr, "%s: %s\n", program_invocation_short_name, err.text);
	_exit(127);
}
