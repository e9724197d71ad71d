# suite.mk - the random unit tests, with new seeds for TIME= seconds
#
# SEED= repeats the seeds of a run. The default that other suites give it does not count.
RANDOM_SEED = $(if $(filter file,$(origin SEED)),$(NEW_SEED),$(SEED))
check-random: all $(UNIT_BIN)
	@python3 -B tests/search/random/explore.py $(or $(TIME),60) \
		$(RANDOM_SEED) $(UNIT_BIN)

.PHONY: check-random
