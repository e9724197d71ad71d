# suite.mk - the alert rules and the board, with Prometheus itself
#
# If Prometheus is not installed, deps.sh puts its programs into build/debian.
ALERTS = tests/system/alerts/rules.sh $(wildcard tests/system/alerts/*.bats) \
	tests/programs/verdict.bats

check-alerts:
	@sh tests/tools/deps.sh build test full alerts
	@$(MAKE) --no-print-directory check-alerts-now

check-alerts-now: export PATH := $(PATH):$(abspath build/debian/prometheus/usr/bin)
check-alerts-now: all $B/tests/skewed.so
	@$(RUN_TESTS) --jobs $(JOBS) $(ALERTS)

.PHONY: check-alerts check-alerts-now
