# suite.mk - build with the oldest gcc, glibc and libcurl, and test with that libcurl
#
# They come from conda-forge, as no release of Debian has them together. The other
# libraries are this machine's, and so is glibc when the tests run.
OLDEST_PACKAGES = gcc_impl_linux-64=10 sysroot_linux-64=2.34 libcurl=7.81
OLDEST_ROOT = $(abspath build/conda/oldest)
OLDEST_HEADERS = gnutls jansson.h jansson_config.h zstd.h zstd_errors.h zlib.h zconf.h \
	cmocka.h
OLDEST_BATS = cluster-names forwarded revoke tls
OLDEST_TESTS = $(filter $B/tests/test_outbound%,$(UNIT_BIN)) \
	$(OLDEST_BATS:%=tests/programs/%.bats)

check-oldest:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory $(OLDEST_ROOT)/others
	@$(MAKE) --no-print-directory B=build/oldest WERROR=1 \
		CC=$(OLDEST_ROOT)/bin/x86_64-conda-linux-gnu-gcc \
		DEPS_CFLAGS='-isystem $(OLDEST_ROOT)/include -isystem $(OLDEST_ROOT)/others' \
		LDFLAGS='-L$(OLDEST_ROOT)/lib -L$(OLDEST_ROOT)/others \
			-Wl,-rpath,$(OLDEST_ROOT)/lib,--allow-shlib-undefined' \
		DEPS_LIBS='-lcurl -lgnutls -ljansson -lzstd' QUICK_LD= oldest-now

oldest-now: all $(TOOL_BIN) $(filter $B/%,$(OLDEST_TESTS))
	@$(RUN_TESTS) --jobs $(JOBS) $(OLDEST_TESTS)

$(OLDEST_ROOT)/others:
	@command -v micromamba >/dev/null || { \
		echo 'Nothing was tested: that needs micromamba.' >&2; \
		exit 1; }
	@rm -rf $(@D) && micromamba create -q -y -p $(@D) -c conda-forge $(OLDEST_PACKAGES)
	@mkdir $@.new
	@for name in $(OLDEST_HEADERS); do ln -s /usr/include/$$name $@.new || exit; done
	@for name in gnutls jansson zstd z cmocka; do \
		ln -s "$$($(CC) -print-file-name=lib$$name.so)" $@.new || exit; \
	done
	@mv $@.new $@

.PHONY: check-oldest oldest-now
