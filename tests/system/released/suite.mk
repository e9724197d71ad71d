# suite.mk - what was released goes on working: data, library, members, programs

# These have samples of the released versions, and are part of `make check'.
RELEASED = $(patsubst %,tests/system/released/%,$(if $(SANITIZE),,abi.sh python.bats) \
	interface.bats abbreviations.bats format.bats format-2.bats version-5.bats \
	version-6.bats setup.bats kept.bats wrong_sums.bats)

# These run the released programs, which they build from this repository's history.
MIXED = $(patsubst %,tests/system/released/%.bats,upgrade encrypt programs workers witness \
	authors rights version-5-mixed version-6-mixed keep restore downgrade)

check-released check-mixed:
	@sh tests/tools/deps.sh build test released
	@$(MAKE) --no-print-directory $@-now

check-released-now: TESTS = $(MIXED) $(RELEASED)
check-mixed-now: TESTS = $(MIXED)
check-released-now check-mixed-now: all
	@$(RUN_TESTS) --jobs $(JOBS) $(TESTS)

.PHONY: check-released check-released-now check-mixed check-mixed-now
