# suite.mk - two data members and a witness, as real processes
WITNESS = $(wildcard tests/system/witness/*.bats)

check-witness:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory check-witness-now

check-witness-now: all
	@$(RUN_TESTS) --jobs $(JOBS) $(WITNESS)

.PHONY: check-witness check-witness-now
