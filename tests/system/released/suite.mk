# suite.mk - stored data of all releases, and the interface and programs of the last one

# `make check' runs the first list, and with FULL=1 both.
MAIN_RELEASED = $(patsubst %,tests/system/released/%.bats,$(if $(SANITIZE),,python) \
	format format-2 version-5 version-6 0.4.0 0.5.0)
RELEASED = $(MAIN_RELEASED) $(if $(SANITIZE),,tests/system/released/abi.sh) \
	$(patsubst %,tests/system/released/%.bats,interface setup kept wrong_sums newer \
	0.6.0 0.7.0 0.8.0 0.9.0 0.10.0 0.11.0 version-7 groups queues killed-workers past-rules \
	features ship-upgrade ship-many)

# These run the last release's programs, which they build from this repository's history.
MIXED = $(wildcard tests/system/released/mixed*.bats)

check-released check-mixed:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory $@-now

check-released-now: TESTS = $(MIXED) $(RELEASED)
check-mixed-now: TESTS = $(MIXED)
check-released-now check-mixed-now: all $B/tests/skewed.so
	@$(RUN_TESTS) --jobs $(JOBS) $(TESTS)

.PHONY: check-released check-released-now check-mixed check-mixed-now
