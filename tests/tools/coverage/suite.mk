# suite.mk - which lines and branches of core, store and codec are reached
#
# A build of its own, without optimization, that counts; then the unit tests,
# the scenarios, the corpora of the fuzz targets, and what has every call fail
# and every bit flipped; then the report. (The
# simulator cannot: what counts writes its files by the calls that the
# simulator has taken over.)
COVERAGE_B = build/coverage
REPLAY_BIN := $(patsubst tests/search/fuzz/fuzz_%.c,$B/fuzz/replay_%, \
	$(wildcard tests/search/fuzz/fuzz_*.c))

coverage:
	@sh tests/tools/deps.sh build test full proof
	@find $(COVERAGE_B) -name '*.gcda' -delete 2>/dev/null; true
	@$(MAKE) --no-print-directory B=$(COVERAGE_B) LDFLAGS=--coverage \
		CFLAGS='-O0 -w -U_FORTIFY_SOURCE --coverage' coverage-now

COVERAGE_CRASH = $B/tests/crash-faults $B/tests/crash-flips

coverage-now: $(UNIT_BIN) $B/tests/core-drive $(REPLAY_BIN) $(COVERAGE_CRASH)
	@$(RUN_TESTS) --jobs $(JOBS) \
		$(UNIT_BIN) $(SCENARIOS) $(COVERAGE_CRASH)
	@for replay in $(REPLAY_BIN); do \
		"$$replay" tests/search/fuzz/corpus/"$${replay##*/replay_}"/* || exit; \
	done
	@B=$B sh tests/tools/coverage/report.sh -l

.PHONY: coverage coverage-now
