# suite.mk - a shared crontab under Debian's cron, on hosts in namespaces
CRON = $(wildcard tests/system/cron/*.bats)

check-cron:
	@sh tests/tools/deps.sh build test full cron
	@$(MAKE) --no-print-directory check-cron-now

check-cron-now: all $(PRELOADED)
	@$(RUN_TESTS) --jobs $(JOBS) $(CRON)

.PHONY: check-cron check-cron-now
