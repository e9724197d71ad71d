# suite.mk - check what members have recorded by the rules of Raft
#
# SEED= is the first simulated cluster, and COUNT= their number.
check-spec:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory check-spec-now

check-spec-now: all tools $B/tests/sim-run
	@$(RUN_TESTS) --comments \
		tests/search/spec/test_rules.py tests/search/spec/test_torn_write.py \
		tests/search/spec/run.sh

.PHONY: check-spec check-spec-now
