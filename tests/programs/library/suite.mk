# suite.mk - programs that use the library as other programs do
#
# NAME.c includes public headers only and is linked with the shared library. NAME.bats
# finds it as $LIBRARY_TESTS/NAME. LIBS_NAME names other libraries that it needs.

LIBRARY_BIN := $(patsubst %.c,$B/%,$(wildcard tests/programs/library/*.c))
export LIBRARY_TESTS = $(abspath $B)/tests/programs/library
LIBS_queue-uv = -luv

$(LIBRARY_BIN): %: %.o $(SO)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $< -L$B/lib -lraftkit $(LIBS_$(@F)) \
		-Wl,-rpath,'$$ORIGIN/../../../lib'

LIBRARY_TOOLS = $(LIBRARY_BIN) $(PRELOADED) $B/tests/unguarded/raft-node
tools: $(LIBRARY_BIN)
check-cmd: $(if $(filter tests/programs/library/%,$(BATS)),$(LIBRARY_TOOLS))

# Under the address and the thread sanitizer. The first tree is that of check-sanitize;
# the second is quick to build. SOME= takes that many files, which SEED= chooses.
check-library:
	@sh tests/tools/deps.sh build test full proof
	@$(MAKE) --no-print-directory $(SANITIZED_KIND) check-library-now
	@$(MAKE) --no-print-directory SANITIZE=thread B=build/thread-O0 CFLAGS='-O0 -g1' \
		check-library-now

# The thread sanitizer cannot start where the kernel spreads addresses widely.
FIXED_ADDRESSES = $(shell setarch -R true 2>/dev/null && echo setarch -R)
check-library-now: export TSAN_OPTIONS = \
	halt_on_error=1 suppressions=$(abspath tests/search/sanitize/thread.supp)
# Look for leaks in all programs but the commands, which would take twice as long.
check-library-now: export BATS_ASAN_OPTIONS = include_if_exists="$(abspath $B)/asan/%b"
NO_LEAK_CHECK = $(CMD_BIN:$B/bin/%=$B/asan/%)
$(NO_LEAK_CHECK):
	@mkdir -p $(@D) && echo detect_leaks=0 >$@
# The thread sanitizer drops signals after a fork, which a test of work() needs.
UNSANITIZED = %/install.bats $(if $(filter thread,$(SANITIZE)),%/python-work.bats)
check-library-now: $(CMD_BIN) $(CMD_SH) $(LIBRARY_TOOLS) $(NO_LEAK_CHECK)
	@$(FIXED_ADDRESSES) $(RUN_TESTS) --jobs $(JOBS) \
		$(call some,$(filter-out $(UNSANITIZED),$(wildcard tests/programs/library/*.bats)))

.PHONY: check-library check-library-now
