# suite.mk - what was released goes on working: data, library, members, programs

# These have samples of the released versions. `make check' runs the first list, and with
# FULL=1 both.
MAIN_RELEASED = $(patsubst %,tests/system/released/%.bats,$(if $(SANITIZE),,python) \
	format format-2 version-5 version-6 0.4.0 0.5.0)
RELEASED = $(MAIN_RELEASED) $(patsubst %,tests/system/released/%,$(if $(SANITIZE),,abi.sh) \
	interface.bats abbreviations.bats setup.bats kept.bats wrong_sums.bats 0.6.0.bats 0.7.0.bats \
	0.8.0.bats 0.9.0.bats)

# These run the released programs, which they build from this repository's history.
MIXED = $(patsubst %,tests/system/released/%.bats,upgrade encrypt programs workers witness \
	authors rights version-5-mixed version-6-mixed keep margin causes ship-many restore downgrade) \
	tests/system/released/0.4.0-mixed.sh tests/system/released/0.5.0-mixed.sh \
	tests/system/released/0.6.0-mixed.sh tests/system/released/0.7.0-mixed.sh \
	tests/system/released/0.7.0-late.sh tests/system/released/0.7.0-kept.sh \
	tests/system/released/0.8.0-mixed.sh tests/system/released/0.9.0-mixed.sh \
	tests/system/released/ship-upgrade.bats

check-released check-mixed:
	@sh tests/tools/deps.sh build test full released
	@$(MAKE) --no-print-directory $@-now

check-released-now: TESTS = $(MIXED) $(RELEASED)
check-mixed-now: TESTS = $(MIXED)
check-released-now check-mixed-now: all $B/tests/programs/library/kept
	@$(RUN_TESTS) --jobs $(JOBS) $(TESTS)

.PHONY: check-released check-released-now check-mixed check-mixed-now
